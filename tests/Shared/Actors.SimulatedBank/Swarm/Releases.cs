using System.Text.Json.Serialization;
using Actors.Hosting;
using Actors.Simulator;
using Actors.TestKit;
using Actors.Typed;

namespace Actors.SimulatedBank;

/// <summary>The event and the stored value of one release. JSON refuses a stored value that is named and sealed.</summary>
public interface IMemoLine<out TSelf>
{
    int Value { get; }

    static virtual bool IsRefused => false;

    static abstract TSelf Of(int number);
}

[Name("memos")] public interface IMemo;

[JsonDerivedType(typeof(FirstLine), "line")]
public record FirstLine(int Number) : IMemoLine<FirstLine>
{
    int IMemoLine<FirstLine>.Value => Number;

    public static FirstLine Of(int number) => new(number);
}

[JsonDerivedType(typeof(ExtendedLine), "line"), ContractChange("Number")]
public record ExtendedLine(long Number, string Note = "") : IMemoLine<ExtendedLine>
{
    int IMemoLine<ExtendedLine>.Value => (int)Number;

    public static ExtendedLine Of(int number) => new(number, "new");
}

[JsonDerivedType(typeof(RenamedLine), "line")]
public record RenamedLine(int Position) : IMemoLine<RenamedLine>
{
    public static bool IsRefused => true;

    int IMemoLine<RenamedLine>.Value => Position;

    public static RenamedLine Of(int number) => new(number);
}

[PersistenceId("memo-{id}")]
public sealed class Memo<TLine>(Witness witness) : Entity<Entries>, IHandles<Append, Entries> where TLine : IMemoLine<TLine>
{
    protected override Entries Initial => new([]);

    public Entries Handle(Append request)
    {
        Record(TLine.Of(request.Number));
        return State;
    }

    protected override Entries Apply(Entries state, object change)
    {
        witness.Require(!TLine.IsRefused, Releases.NeverServes, "an entity applies an event");
        return new([.. state.Numbers, ((TLine)change).Value]);
    }
}

public sealed class MemoList<TLine>(Witness witness) : StateMachine<int, Entries> where TLine : IMemoLine<TLine>
{
    /// <summary>If the refused release raised the level, the first one could not come back.</summary>
    public override byte HighestLevel => (byte)(TLine.IsRefused ? 2 : 1);

    protected override bool RunsOnce => true;

    protected override Entries Apply(int command)
    {
        witness.Require(!TLine.IsRefused, Releases.NeverServes, "a state machine applies a command");
        List<TLine>("lines").Add(TLine.Of(command));
        return new([.. List<TLine>("lines").Select(line => line.Value)]);
    }
}

/// <summary>Rolls a second program over the first, and back. One of them has a renamed member, so it must never serve.</summary>
internal sealed class Releases(SimulatedCluster cluster, Witness witness)
{
    public const string NeverServes = "A Refused Release Never Serves";

    private readonly Dictionary<SimulatedNode, Action<ActorsBuilder>> _programs = [];
    private readonly Random _random = cluster.Random;

    public void Declare(ActorsBuilder declared, SimulatedNode node) => _programs.GetValueOrDefault(node, Declare<FirstLine>)(declared);

    public async Task RollOutAndBackAsync()
    {
        await Task.Delay(_random.Next(3_000));
        var nodes = cluster.Nodes.ToArray();
        _random.Shuffle(nodes);
        var areTogether = _random.Next(3) == 0;
        var changed = areTogether ? nodes : nodes[.._random.Next(1, nodes.Length + 1)];
        var addsMember = _random.Next(2) == 0;
        await RollAsync(changed, addsMember ? Declare<ExtendedLine> : Declare<RenamedLine>, areTogether);
        await Task.Delay(_random.Next(6_000));
        await RollAsync(changed, Declare<FirstLine>, areTogether);

        // After that rollback, all work that meets the added member waits until its release returns.
        if (addsMember)
            await RollAsync(nodes, Declare<ExtendedLine>, areTogether);
    }

    /// <summary>A misread line would show as a number that has changed.</summary>
    public Task UseAsync(SimulatedNode node, int number) =>
        number % 2 == 0 || node.IsClient ? UseEntityAsync(node, number) : UseListAsync(node, number);

    public Task UseEntityAsync(SimulatedNode node, int number) => witness.CheckAsync("memo", new Append(number), () =>
        node.CallAsync(services => services.GetRequiredService<Entities<IMemo>>()["a"].Ask(new Append(number))));

    public Task UseListAsync(SimulatedNode node, int number) => witness.CheckAsync("memo list", new Append(number), () =>
        node.CallAsync(services => services.GetRequiredService<TypedGroup<int, Entries>>().SubmitAsync(number)));

    // With [Name], this assembly could have only one of the releases.
    private static void Declare<TLine>(ActorsBuilder declared) where TLine : IMemoLine<TLine> => declared
        .AddEntity<Memo<TLine>>("memos", shards: 2)
        .AddGroup<MemoList<TLine>>("memo-list")
        .ConfigureAkka(akka => akka.WithDeclaredTypes([("line", typeof(TLine))], [typeof(TLine)], new NamedTypeOptions()));

    private async Task RollAsync(SimulatedNode[] nodes, Action<ActorsBuilder> program, bool areTogether)
    {
        foreach (var step in nodes.Chunk(areTogether ? nodes.Length : 1))
        {
            Array.ForEach(step, node => _programs[node] = program);
            var kind = _random.GetItems([FaultKind.Crash, FaultKind.PowerLoss, FaultKind.GracefulShutdown], 1)[0];
            await cluster.InjectAsync(kind, TimeSpan.FromMilliseconds(_random.Next(500)), step);
            await Task.Delay(_random.Next(3_000));
        }
    }
}
