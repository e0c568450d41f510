using Actors.Persistence.Projections;
using Actors.Simulator;
using Actors.Typed;
using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Query;

namespace Actors.SimulatedBank;

/// <summary>Appends a number, once. The reply has all numbers.</summary>
[Name("append")] public sealed record Append(int Number) : IRequest<Entries>;
[Name("get-entries")] public sealed record GetEntries : IRequest<Entries>;
[Name("entries")] public sealed record Entries(int[] Numbers);

/// <summary>The numbers of one sender grow. The entity only tells the witness.</summary>
[Name("mark")] public sealed record Mark(string From, int Number, bool IsAsked) : IRequest<int>;

[Name("ledgers")] public interface ILedger;
[Name("accounts")] public interface IAccount;
[Name("shows")] public interface IShow;

public sealed record AllEntries : IQuery<long>;

/// <summary>The entity of the swarm. It tells the <see cref="Witness"/> what it does.</summary>
public sealed class Ledger : ReceivePersistentActor
{
    private readonly List<int> _numbers = [];

    public Ledger(string id, Witness witness, SimulatedNode node)
    {
        PersistenceId = id;
        var instance = $"{Self.Path.Uid}/{GetHashCode()} on {node}.{node.Starts}";
        Recover<Append>(append => _numbers.Add(append.Number));
        Command<Mark>(mark =>
        {
            witness.OnMark(id, mark);
            if (mark.IsAsked)
                Sender.Tell(mark.Number);
        });
        Command<IRequest<Entries>>(request =>
        {
            witness.OnCommand(id, instance);
            if (request is Append append && !_numbers.Contains(append.Number))
                Persist(append, Apply);
            else
                Reply();
        });
    }

    public override string PersistenceId { get; }

    private void Apply(Append append)
    {
        _numbers.Add(append.Number);
        Reply();
    }

    private void Reply() => Sender.Tell(new Entries([.. _numbers]));
}

[KeepsNoPersonalData]
public sealed class EntryCount : StateMachine<Append, long>, IProjection<Append>, IAnswers<AllEntries, long>
{
    protected override bool RunsOnce => true;

    public Append? CommandOf(EventEnvelope envelope) => envelope.Event as Append;

    public long Answer(AllEntries query) => Counter("entries").Value;

    protected override long Apply(Append command) => Counter("entries").Add(1);
}

internal sealed class NewsListener(Topic<Append> news, Witness witness, SimulatedNode node) : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var heard = witness.Heard[$"{node}.{node.Starts}"] = [];
        await foreach (var item in news.ListenAsync(stoppingToken))
        {
            witness.Require(!item.IsGap || heard.Count == 0, "A Listener Continues Without A Gap", $"{node} after {heard.Count} messages");
            if (!item.IsGap)
                heard.Add(item.Message.Number);
        }
    }
}

internal sealed class JoinListener(ActorSystem system, Witness witness, SimulatedNode node) : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var cluster = Akka.Cluster.Cluster.Get(system);
        witness.NodeAt[cluster.SelfAddress] = node;
        while (cluster.State.Members.IsEmpty)
            await Task.Delay(5, stoppingToken);
        witness.OnJoin?.Invoke(cluster.State.SeenBy.Select(witness.NodeAt.GetValueOrDefault).Except([node]).MinBy(each => each?.Name));
    }
}
