using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Persistence;

namespace Actors.Application.Tests;

[Name("tally-count")]
internal sealed record Counted(int Number, bool IsAsked = true, string Padding = "") : IRequest<int>;

/// <summary>An entity that notes the numbers that it gets, on whichever node it runs.</summary>
internal sealed class Tally : ReceivePersistentActor
{
    private static readonly ConcurrentDictionary<string, ConcurrentQueue<int>> Arrivals = [];

    public Tally(string id, Entities<Tally> others)
    {
        PersistenceId = $"tally-{id}";
        Recover<Written>(_ => { });
        Command<Where>(_ => Sender.Tell($"{Akka.Cluster.Cluster.Get(Context.System).SelfAddress}"));
        Command<Counted>(counted =>
        {
            Of(id).Enqueue(counted.Number);
            if (counted.IsAsked)
                Sender.Tell(counted.Number);
        });
        Command<Try>(request =>
        {
            switch (request.Kind.Split(": "))
            {
                case ["large"]: Sender.Tell(new string('x', 200_000)); break;
                case ["page"]: Sender.Tell(new string('x', 100_000)); break;
                case ["lossy"]: Sender.Tell(new Forgetful().Hide()); break;
                case ["persist"]: Persist(new Written("tea"), written => Sender.Tell(written)); break;
                case ["forward", var next]: others.Region.Forward(new ShardingEnvelope(request.Other, new Try(next))); break;
                case ["ask", var next]: others[request.Other].Ask(new Try(next)).PipeTo(Sender); break;
                case ["begin to passivate"]: Context.Parent.Tell(new Passivate(new Try("ignore"))); Sender.Tell("soon"); break;
            }
        });
    }

    public override string PersistenceId { get; }

    public static ConcurrentQueue<int> Of(string id) => Arrivals.GetOrAdd(id, _ => []);
}
