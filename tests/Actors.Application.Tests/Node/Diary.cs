using Actors.Persistence.Projections;
using Actors.Typed;
using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Query;

namespace Actors.Application.Tests;

[Name("write")]
internal sealed record Write(string Text) : IRequest<string[]>;

[Name("read")]
internal sealed record Read : IRequest<string[]>;

[Name("written")]
internal sealed record Written(string Text);

[Name("where")]
internal sealed record Where : IRequest<string>;

/// <summary>The diary counts it, and gives no answer.</summary>
[Name("knock")]
internal sealed record Knock : IRequest<int>;

[Name("knocks")]
internal sealed record Knocks : IRequest<int>;

/// <summary>The diary answers with one of <see cref="Diary.PlainValues"/>.</summary>
[Name("plain")]
internal sealed record Plain(int Index) : IRequest<object>;

[Name("store-unnamed")]
internal sealed record StoreUnnamed : IRequest<string[]>;

[Name("reply-unnamed")]
internal sealed record ReplyUnnamed : IRequest<object>;

internal sealed record Unnamed(string Text);

/// <summary>A service.</summary>
internal sealed record Signature(string Text);

internal sealed class Diary : ReceivePersistentActor
{
    public static readonly object[] PlainValues =
    [
        true, 1, 2L, 0.1, 1.10m, "text", Guid.AllBitsSet, DateTime.UnixEpoch, DateTimeOffset.UnixEpoch, TimeSpan.FromTicks(1),
        new[] { "a", "b" }, Akka.Done.Instance,
    ];

    private readonly List<string> _lines = [];
    private int _knocks;

    public Diary(Signature signature, string id)
    {
        PersistenceId = $"diary-{id}";
        Recover<Written>(written => _lines.Add(written.Text));
        Recover<Unnamed>(old => _lines.Add(old.Text));
        Command<Write>(write => Persist(new Written(write.Text + signature.Text), written => Add(written.Text)));
        Command<StoreUnnamed>(_ => Persist(new Unnamed("unnamed"), unnamed => Add(unnamed.Text)));
        Command<Read>(_ => Sender.Tell(_lines.ToArray()));
        Command<Where>(_ => Sender.Tell($"{Akka.Cluster.Cluster.Get(Context.System).SelfAddress}"));
        Command<Knock>(_ => { _knocks++; });
        Command<Knocks>(_ => Sender.Tell(_knocks));
        Command<Plain>(plain => Sender.Tell(PlainValues[plain.Index]));
        Command<ReplyUnnamed>(_ => Sender.Tell(new Unnamed("")));
    }

    public override string PersistenceId { get; }

    private void Add(string line)
    {
        _lines.Add(line);
        Sender.Tell(_lines.ToArray());
    }
}

internal sealed record AllLines : IQuery<long>;

[KeepsNoPersonalData]
internal sealed class LineCount : StateMachine<Written, long>, IProjection<Written>, IAnswers<AllLines, long>
{
    public Written? CommandOf(EventEnvelope envelope) => envelope.Event as Written;

    public long Answer(AllLines query) => Counter("lines").Value;

    protected override long Apply(Written command) => Counter("lines").Add(1);
}

internal sealed class Visits(Signature signature) : StateMachine<string, string>
{
    protected override string Apply(string page) =>
        page.Length > 0 ? $"{Counter(page).Add(1)}{signature.Text}" : throw new Replication.CommandRejectedException("name a page");
}
