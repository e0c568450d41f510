using Actors.Simulator;
using Actors.Typed;
using Akka.Actor;

namespace Actors.SimulatedBank;

/// <summary>Sees all nodes and all clients of the swarm, and keeps the first property that breaks.</summary>
public sealed class Witness(Action<string> log)
{
    private const string Linearizable = "Entities Are Linearizable";

    private readonly Dictionary<string, List<string>> _instances = [];
    private readonly Dictionary<string, int[]> _longest = [];
    private readonly Dictionary<(string From, string Entity), int> _marks = [];
    private readonly Dictionary<int, bool> _outcomes = [];

    public PropertyException? Violation { get; private set; }

    /// <summary>The broadcast messages, by the name of the process.</summary>
    public Dictionary<string, List<int>> Heard { get; } = [];

    /// <summary>The holds that were charged, by the ids of their effects.</summary>
    public Dictionary<Guid, int> Charges { get; } = [];

    /// <summary>The erasures whose effects have run.</summary>
    public HashSet<int> Farewells { get; } = [];

    /// <summary>What the <see cref="ProfileWatch"/> has got, in the order of the first arrivals.</summary>
    public OrderedDictionary<(string Id, long SequenceNumber), int> Projected { get; } = [];

    public Dictionary<Address, SimulatedNode> NodeAt { get; } = [];

    /// <summary>Called when a process joins an Akka cluster, with the member that has welcomed it; null for a founder.</summary>
    public Action<SimulatedNode?>? OnJoin { get; set; }

    /// <summary>Called with the node of a <see cref="Shop"/> whose handler has its answer from the till.</summary>
    public Action<SimulatedNode>? OnDebit { get; set; }

    [TrustedCode]
    public void Require(bool holds, string property, string detail)
    {
        if (holds || Violation is not null)
            return;
        Violation = new PropertyException(property, detail);
        log(Violation.Message);
    }

    /// <summary>The requests that have arrived, and those that have failed as not applied. None may be both.</summary>
    public void OnOutcome(int request, bool hasArrived) =>
        Require(_outcomes.TryAdd(request, hasArrived) || _outcomes[request] == hasArrived, "Not Applied Is True", $"{request} has arrived");

    public void OnCommand(string entity, string instance)
    {
        var all = _instances.GetValueOrDefault(entity) ?? (_instances[entity] = []);
        if (!all.Contains(instance))
            all.Add(instance);
        Require(all[^1] == instance, "No Entity Runs Twice", $"{entity}: {instance} takes a command after {all[^1]}");
    }

    public void OnContext(string place, int request, CallerContext context) =>
        Require(context == Profile.ContextOf(request), "The Context Is The Callers", $"{place} of {request} has {context}");

    public void OnMark(string entity, Mark mark)
    {
        var last = _marks.GetValueOrDefault((mark.From, entity));
        Require(mark.Number > last, "Messages Keep Their Order", $"{entity} gets {mark.Number} of {mark.From} after {last}");
        _marks[(mark.From, entity)] = mark.Number;
        OnOutcome(mark.Number, hasArrived: true);
    }

    /// <summary>A list that only grows is linearizable if each reply extends all replies from before its request.</summary>
    public async Task<int[]> CheckAsync(string entity, IRequest<Entries> request, Func<Task<Entries>> ask)
    {
        var before = _longest.GetValueOrDefault(entity, []);
        var reply = (await ask()).Numbers;
        var longest = _longest.GetValueOrDefault(entity, []);
        var detail = $"{entity} answers {request} with [{string.Join(' ', reply)}] after [{string.Join(' ', longest)}]";
        Require(reply.StartsWith(before) && (reply.StartsWith(longest) || longest.StartsWith(reply)), Linearizable, detail);
        Require(request is not Append append || reply.Count(append.Number) == 1, Linearizable, detail);
        _longest[entity] = reply.Length > longest.Length ? reply : longest;
        return reply;
    }

    public void CheckOrderOfBroadcasts()
    {
        foreach (var (one, other) in Heard.SelectMany(_ => Heard, (one, other) => (one, other)))
        {
            var isSame = one.Value.Where(other.Value.Contains).SequenceEqual(other.Value.Intersect(one.Value));
            var shared = one.Value.SkipWhile(number => !other.Value.Contains(number)).TakeWhile(other.Value.Contains);
            Require(shared.Count() == one.Value.Count(other.Value.Contains), "No Silent Gap", $"{other.Key} lacks a message of {one.Key}");
            Require(isSame, "Total Order", $"{one.Key} and {other.Key} deliver in different orders, or twice");
        }
    }
}
