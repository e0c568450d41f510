using Actors.Typed;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Application.Tests;

/// <summary>A node whose handler blocks until all calls do. It is a process, because the tests have fixed their thread pool.</summary>
internal static class BlockingNode
{
    public const string Command = "blocking-node";

    private const int Calls = 200;

    /// <summary>Prints a line for each way to block. The pool alone would need minutes for so many threads.</summary>
    public static async Task RunAsync(string[] ways)
    {
        using var blocked = new CountdownEvent(Calls);
        await using var fixture = await MemoryApp.StartAsync(
            akka: akka => akka.AddHocon("akka.loglevel = WARNING", HoconAddMode.Prepend),
            declare: app => app.AddKeyspace<Mailbox>("mails").AddEffectHandler<Mailer>("mails"),
            services: services => services.AddSingleton(new Mailer(blocked)));
        var mails = fixture.Services.GetRequiredService<TypedKeyspace<string, long>>();
        var keys = Enumerable.Range(0, Calls).Select(key => mails.Of($"{key}")).ToList();
        foreach (var (round, way) in ways.Index())
        {
            blocked.Reset();
            await Task.WhenAll(keys.Select(key => key.SubmitAsync(way)));
            while ((await Task.WhenAll(keys.Select(key => key.QueryAsync("")))).Any(sent => sent <= round))
                await Task.Delay(10);
            Console.WriteLine($"{way}: {blocked.CurrentCount} calls missing");
        }

        ThreadPool.GetMinThreads(out var minimum, out _);
        Console.WriteLine($"threads still added: {minimum > Calls / 2}");
    }

    private sealed class Mailbox : MessagingStateMachine<string, long, string>
    {
        protected override long Apply(string command)
        {
            if (command is "sent")
                return Counter("sent").Add(1);
            if (command.Length > 0)
                Emit(command);
            return Counter("sent").Value;
        }
    }

    private sealed class Mailer(CountdownEvent blocked) : IEffectHandler<string, string>
    {
        public async Task<string?> HandleAsync(Effect<string> effect, CancellationToken cancellation)
        {
            if (effect.Attempt > 1)
                Console.WriteLine($"{effect.Value}: repeated");
            if (effect.Value is "after-await" or "in-the-pool")
                await Task.Delay(1, cancellation).ConfigureAwait(effect.Value is "after-await");
            if (effect.Value is "in-a-task")
                await Task.Run(Block, cancellation);
            else
                Block();
            return "sent";
        }

        private void Block()
        {
            blocked.Signal();
            blocked.Wait();
        }
    }
}
