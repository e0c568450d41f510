using System.Text.Json;
using Actors.Typed;

namespace Actors.Tests.TypedTests;

/// <summary>A state machine with queries. A client with the default codec cannot talk to it.</summary>
internal sealed class Stock() : StateMachine<Stock.Receive, long>(Codec),
    IAnswers<Stock.CountOf, long>, IAnswers<Stock.Items, string[]>, IAnswers<Stock.Steal, bool>
{
    public static readonly JsonCodec Codec = new(new JsonSerializerOptions { PropertyNamingPolicy = JsonNamingPolicy.KebabCaseLower });

    private StateDictionary<string, long> Counts => Dictionary<string, long>("counts");

    public long Answer(CountOf query) => Counts.GetValueOrDefault(query.ItemName);

    public string[] Answer(Items query) => [.. Counts.Keys];

    public bool Answer(Steal query) => Counts.Remove(query.ItemName);

    protected override long Apply(Receive command) => Counts[command.ItemName] = Counts.GetValueOrDefault(command.ItemName) + command.Count;

    internal sealed record Receive(string ItemName, int Count);

    internal sealed record CountOf(string ItemName) : IQuery<long>;

    internal sealed record Items : IQuery<string[]>;

    internal sealed record Steal(string ItemName) : IQuery<bool>;
}
