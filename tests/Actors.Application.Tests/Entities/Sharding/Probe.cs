using System.Runtime.Serialization;
using Actors.Replication;
using Actors.Replication.Operations;
using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Persistence;

namespace Actors.Application.Tests;

/// <summary>Asks a <see cref="Probe"/> for one kind of reply or failure.</summary>
/// <param name="Other">The id of a further probe. In a cluster, it is on another node.</param>
[Name("try")]
internal sealed record Try(string Kind, string Other = "") : IRequest<object?>;

[Name("try-number")]
internal sealed record TryNumber(string Kind) : IRequest<long>;

[Name("unknown-request")]
internal sealed record UnknownRequest : IRequest<object?>;

[Name("call-back")]
internal sealed record CallBack(string Kind);

[Name("forgetful")]
internal sealed class Forgetful
{
    private int _hidden;

    public int Shown { get; set; }

    public Forgetful Hide()
    {
        _hidden++;
        return this;
    }
}

internal sealed class SeatTakenException() : Exception("the seat is taken");

/// <summary>An ordinary persistent actor that does all that such actors do, right and wrong.</summary>
internal sealed class Probe : ReceivePersistentActor
{
    public const string FailsToStart = "fails-to-start";

    private const string Poison = "poison";

    private readonly Entities<Probe> _probes;
    private IActorRef _caller = ActorRefs.Nobody;
    private bool _answersFailures;

    public Probe(string id, Entities<Probe> probes)
    {
        if (id.StartsWith(FailsToStart, StringComparison.Ordinal))
            throw new FormatException("no such probe");
        _probes = probes;
        PersistenceId = $"probe-{id}";
        Recover<Written>(written => _ = written.Text is Poison ? throw new FormatException("an old event") : 0);
        Command<Where>(_ => Sender.Tell($"{Akka.Cluster.Cluster.Get(Context.System).SelfAddress}"));
        CommandAsync<Try>(request => request.Kind is "throw after an await", async _ =>
        {
            await Task.Yield();
            throw new SeatTakenException();
        });
        Command<Try>(request => Run(request.Kind, request.Other));
        Command<TryNumber>(request => Run(request.Kind, ""));
        Command<CallBack>(call => Sender.Tell(ReplyOf(call.Kind)));
        Command<Written>(written => _caller.Tell(written));
        Command<Unnamed>(_ => _caller.Tell("an unnamed reply has arrived"));
        Command<Status.Failure>(failure => _caller.Tell($"{failure.Cause?.GetType().Name}"));
        Command<Piped>(piped => Sender.Tell(piped.Text));
        Command<Terminated>(_ => { });
    }

    public override string PersistenceId { get; }

    protected override void PreRestart(Exception reason, object message)
    {
        if (_answersFailures)
            Sender.Tell("from PreRestart");
        base.PreRestart(reason, message);
    }

    protected override void OnPersistFailure(Exception cause, object @event, long sequenceNr)
    {
        if (_answersFailures)
            Sender.Tell("from OnPersistFailure");
        base.OnPersistFailure(cause, @event, sequenceNr);
    }

    private static object? ReplyOf(string kind) => kind switch
    {
        "null" => null,
        "text" => "tea",
        "number" => 7L,
        "decimal" => 1.10m,
        "done" => Akka.Done.Instance,
        "record" => new Written("tea"),
        "unnamed" => new Unnamed(""),
        "list" => new List<string>(),
        "lossy" => new Forgetful().Hide(),
        "large" => new string('x', 200_000),
        "success" => new Status.Success("tea"),
        "unnamed success" => new Status.Success(new Unnamed("")),
        "exception of .NET" => new Status.Failure(new InvalidOperationException("sold out")),
        "exception with a field" => new Status.Failure(new ArgumentException("too many", nameof(kind))),
        "exception of the application" => new Status.Failure(new SeatTakenException()),
        "exception with such an inner one" => new Status.Failure(new IOException("outer", new SeatTakenException())),
        "exception without the constructor" => new Status.Failure(new HttpRequestException("no route")),
        "several exceptions" => new Status.Failure(new AggregateException("two", new IOException("a"), new IOException("b"))),
        "large exception" => new Status.Failure(new InvalidOperationException(new string('x', 200_000))),
        "exception with an unnamed state" => new Status.Failure(new SerializationException("its own"), new Unnamed("")),
        "failure without a cause" => new Status.Failure(null),
        "refusal of a group" => new Status.Failure(new OperationFailedException(Outcome.Overloaded, "busy")),
        "full memory" => new Status.Failure(new RequestMemoryFullException("full")),
        _ => throw new SeatTakenException(),
    };

    private void Run(string kind, string other)
    {
        _answersFailures = kind.EndsWith("and answer it", StringComparison.Ordinal);
        switch (kind.Split(": "))
        {
            case ["persist"]: Persist(new Written("tea"), written => Sender.Tell(written)); break;
            case ["persist an unnamed event" or "fail a write and answer it"]: Persist(new Unnamed(""), _ => { }); break;
            case ["throw after a write"]: Persist(new Written("tea"), _ => throw new SeatTakenException()); break;
            case ["fail the recovery"]: Persist(new Written(Poison), _ => RestartAndRead()); break;
            case ["reply and throw"]: Sender.Tell("first"); throw new SeatTakenException();
            case ["reply and stop"]: Sender.Tell("last"); Context.Stop(Self); break;
            case ["reply after the stop"]: Context.Stop(Self); Self.WatchAsync().PipeTo(Sender, success: _ => "late"); break;
            case ["pipe to itself"]: Task.FromResult(new Piped("piped")).PipeTo(Self, Sender); break;
            case ["watch the sender"]: Context.Watch(Sender).Tell("watched"); break;
            case ["forward", var next]: _probes.Region.Forward(new ShardingEnvelope(other, new Try(next))); break;
            case ["ask", var next]: _probes[other].Ask(new Try(next)).PipeTo(Sender); break;
            case ["tell", var next]: _caller = Sender; _probes[other].Tell(new CallBack(next)); break;
            default: Sender.Tell(ReplyOf(kind)); break;
        }
    }

    private void RestartAndRead()
    {
        Self.Tell(new Try("throw"));
        Self.Forward(new Try("text"));
    }

    private sealed record Piped(string Text);
}
