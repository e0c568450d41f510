using Actors.Persistence;
using Actors.Persistence.Projections;
using Actors.Replication.Operations;
using Actors.Simulator;
using Actors.Typed;
using Akka.Actor;
using Akka.Persistence.Query;
using Akka.Streams;
using Akka.Streams.Dsl;

namespace Actors.SimulatedBank;

public sealed record Numbered(string Id, long Number, bool IsErasure);

public sealed record NumbersOf(string Id) : IQuery<long[]>;

/// <summary>The numbers of the events of each persistence id since its last erasure.</summary>
public sealed class EventNumbers(Witness witness) : StateMachine<Numbered, long>, IProjection<Numbered>, IAnswers<NumbersOf, long[]>
{
    protected override bool RunsOnce => true;

    public Numbered CommandOf(EventEnvelope envelope) => new(envelope.PersistenceId, envelope.SequenceNr, envelope.Event is EntityErased);

    public long[] Answer(NumbersOf query) => [.. List<long>(query.Id)];

    protected override long Apply(Numbered command)
    {
        var numbers = Dictionary<string, long>("last");
        var last = numbers.GetValueOrDefault(command.Id);
        var follows = command.IsErasure ? command.Number > last : command.Number == last + 1;
        witness.Require(follows, Rebuilds.InOrder, $"event {command.Number} of {command.Id} follows event {last}");
        if (command.IsErasure)
            List<long>(command.Id).Clear();
        else
            List<long>(command.Id).Add(command.Number);
        return numbers[command.Id] = command.Number;
    }
}

/// <summary>Rebuilds a projection in the store's order again and again, and compares it with the journal at the end.</summary>
internal sealed class Rebuilds(SimulatedCluster cluster)
{
    public const string InOrder = "A Scan Gives Each Event Once And In Order";

    private const string Name = "numbers";

    private readonly Random _random = cluster.Random;

    // Small batches make a scan last, so that faults hit it.
    private readonly ProjectionSettings _settings = new()
    {
        Order = EventOrder.PerId,
        ReadsErasures = true,
        Slices = cluster.Random.Next(1, 4),
        BatchSize = 1 << cluster.Random.Next(6),
    };

    public void Declare(ActorsBuilder declared) => declared.AddProjection<EventNumbers>(Name, settings: _settings);

    public async Task RepeatAsync()
    {
        while (cluster.HasFaults)
        {
            await Task.Delay(_random.Next(2_000, 8_000));
            if (cluster.Nodes[_random.Next(cluster.Nodes.Count)] is { IsRunning: true } node)
                await TryRebuildAsync(node);
        }
    }

    /// <summary>Throws until no event is under way.</summary>
    public static Task AuditAsync(SimulatedNode node) => node.CallAsync(async all =>
    {
        var system = all.GetRequiredService<ActorSystem>();
        var events = await PersistenceQuery.Get(system).ReadJournalFor<ReplicatedReadJournal>(ReplicatedReadJournal.Identifier)
            .CurrentAllEvents(Offset.NoOffset()).RunWith(Sink.Seq<EventEnvelope>(), system.Materializer());
        foreach (var stored in events.GroupBy(each => each.PersistenceId, each => each.SequenceNr))
        {
            await system.WaitForProjectionAsync(Name, stored.Key);
            var projected = await all.GetRequiredService<TypedGroup<Numbered, long>>().QueryAsync(new NumbersOf(stored.Key));
            if (!projected.SequenceEqual(stored))
                throw new PropertyException(InOrder, $"it has {projected.Length} of the {stored.Count()} events of {stored.Key}");
        }
    });

    public async Task TryRebuildAsync(SimulatedNode node)
    {
        try
        {
            var status = await node.CallAsync(all => all.GetRequiredService<ActorSystem>().GetProjections().RebuildAsync(Name));
            cluster.Log($"a rebuild is at {string.Join(", ", status.Slices.Select(slice => slice.Offset))}");
        }
        catch (Exception e) when (e is NodeDownException or OperationFailedException or KeyNotFoundException || !node.IsRunning)
        {
            cluster.Log($"a rebuild has failed: {e.Message}");
        }
    }
}
