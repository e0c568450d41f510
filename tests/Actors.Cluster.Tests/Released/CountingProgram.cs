using System.Globalization;
using System.Text;
using Actors.Hosting;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Actors.Cluster.Tests;

/// <summary>An application that counts in some groups, and prints each answered step. It ends at the first wrong answer.</summary>
/// <remarks>This file is also compiled alone against the last release, so it uses only its public types.</remarks>
internal static class CountingProgram
{
    /// <summary>This name stands for a keyspace. All others are groups.</summary>
    public const string Keyspace = "orders";

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    /// <param name="args">Such as <c>n1 stock,prices n1=127.0.0.1:4051</c>. With a name that no node has, it is an outside client.</param>
    public static async Task RunAsync(string[] args)
    {
        var (name, groups) = (args[0], args[1].Split(','));
        var nodes = args.Skip(2).Select(node => node.Split('=')).ToDictionary(node => node[0], node => node[1]);
        var work = nodes.ContainsKey(name) ? RunNodeAsync(name, groups, nodes) : RunClientAsync(name, groups, nodes);
        await await Task.WhenAny(work, Task.Run(Console.In.ReadToEnd));     // until the test ends
    }

    private static async Task RunNodeAsync(string name, string[] groups, Dictionary<string, string> nodes)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        var list = string.Join(", ", nodes.Select(node => $"{node.Key} = \"{node.Value}\""));
        var hocon = $"akka.log-dead-letters = off, actors {{ cluster = demo, node = {name}, data-directory = {name}, nodes {{ {list} }} }}";
        builder.Services.AddAkka("demo", akka => akka.AddHocon(hocon, HoconAddMode.Prepend)).AddReplication(builder.Configuration, actors =>
        {
            actors.FastFailover = actors.RequireNames = actors.RestrictRemoting = false;
            foreach (var group in groups)
                actors.AddGroup<KeyValueMachine>(group);
        });
        using var host = builder.Build();
        await host.StartAsync();
        var replication = host.Services.GetRequiredService<IReplication>();

        // The next node may stop as soon as this one counts, so it must be a member by then.
        while ((await replication.StatusAsync(new GroupId(groups[0]), 10 * Pause)).Count(IsMember) < nodes.Count)
            await Task.Delay(Pause);
        await await Task.WhenAny(groups.Select(group => CountAsync(new(replication.Group(new GroupId(group))), group, name)));

        bool IsMember(ReplicaStatus each) => each.Role is ReplicaRole.Primary or ReplicaRole.Backup && each.Members.Count == nodes.Count;
    }

    private static async Task RunClientAsync(string name, string[] groups, Dictionary<string, string> nodes)
    {
        await using var connection = await ReplicationClient.ConnectAsync(string.Join(',', nodes.Values));
        var counting = groups.Select(group => CountAsync(connection.KeyValue(group), group, name));
        await await Task.WhenAny([.. counting, WatchAsync(connection.KeyValue(groups[0]), name)]);
    }

    private static async Task CountAsync(KeyValueClient client, string group, string key)
    {
        for (var step = await ReadAsync() + 1; ; step++)
        {
            var token = Encoding.UTF8.GetBytes($"{key}-{step}");
            Require(step, (await AnswerAsync(group, () => client.TryIncrementAsync(key, 1, token))).Number, $"a write to {group}");
            Console.WriteLine($"step {step} of {group}.");
            await Task.Delay(Pause);
            Require(step, await ReadAsync(), $"a read of {group}");
        }

        async Task<long> ReadAsync() =>
            await AnswerAsync(group, () => client.TryGetAsync(key)) is { Found: true } got ? Number(got.Value) : 0;
    }

    private static async Task WatchAsync(KeyValueClient client, string key)
    {
        long? last = null;
        await foreach (var change in client.WatchAsync(Encoding.UTF8.GetBytes(key)))
        {
            var step = Number(change.Value);
            Require(last + 1 ?? step, step, "the watch");
            Console.WriteLine($"step {step} of watch.");
            last = step;
        }
    }

    private static async Task<T> AnswerAsync<T>(string group, Func<Task<T>> ask)
        where T : KeyValueResult
    {
        while (true)
        {
            var answer = await ask();
            if (answer.Outcome is Outcome.Ok)
                return answer;
            if (answer.Outcome is not (Outcome.Unavailable or Outcome.Unknown or Outcome.Overloaded))
                throw new InvalidOperationException($"{group} answered {answer.Outcome}: {answer.Error}");
            Console.WriteLine($"{DateTime.UtcNow:T} {group} is asked again after {answer.Outcome}: {answer.Error}");
            await Task.Delay(Pause);
        }
    }

#if RELEASED
    private static Task<IncrementResult> TryIncrementAsync(this KeyValueClient client, string key, long delta, byte[] token) =>
        client.IncrementAsync(key, delta, token);

    private static Task<GetResult> TryGetAsync(this KeyValueClient client, string key) => client.GetAsync(key);
#endif

    private static long Number(ReadOnlyMemory<byte> value) => long.Parse(value.Span, CultureInfo.InvariantCulture);

    private static void Require(long expected, long actual, string what)
    {
        if (actual != expected)
            throw new InvalidOperationException($"{what} gave {actual} instead of {expected}");
    }
}
