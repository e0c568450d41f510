using Actors.Typed;

namespace Actors.SimulatedBank;

[Name("edit")] public sealed record Edit(int Number) : IRequest<Entries>;
[Name("forget")] public sealed record Forget(int Number) : IRequest<Entries>;
[Name("remind")] public sealed record Remind(int Number);
[Name("farewell")] public sealed record Farewell(int Number);
[Name("farewell-sent")] public sealed record FarewellSent(int Number);

/// <param name="Number">That of a request, or its negative for the timer of an edit.</param>
[Name("notice")] public sealed record Notice(int Number);

[Name("profiles")] public interface IProfile;

public sealed record ChangesOf(string Id) : IQuery<int[]>;

public sealed record ProfileChange(string Id, int Number);

/// <summary>An entity that erases itself. Each commit sends a notice to its <see cref="AuditTrail"/>, which keeps all of them.</summary>
public sealed class Profile(Witness witness) : Entity<Entries, Farewell>,
    IHandles<Edit, Entries>, IHandles<Forget, Entries>, IHandles<GetEntries, Entries>, IHandles<Remind>, IHandles<FarewellSent>
{
    /// <summary>Stands for an erasure among the numbers of the events.</summary>
    public const int Erased = 0;

    /// <summary>So many that snapshots come between two erasures.</summary>
    private const int EventsPerEdit = 40;

    protected override Entries Initial => new([]);

    /// <summary>Some requests have no context, so that one which is left over from another request shows.</summary>
    public static CallerContext ContextOf(int number) => CallerContext.Of("user", number % 4 == 0 ? null : $"user {Math.Abs(number)}");

    /// <summary>Null for an event without a number.</summary>
    public static int? NumberOf(ProjectedEvent change) => change.Event is EntityErased ? Erased : (change.Event as Booked)?.Number;

    public Entries Handle(GetEntries request) => State;

    public Entries Handle(Edit request)
    {
        Record(new Booked(request.Number, 0));
        for (var i = 0; i < EventsPerEdit; i++)
            Record(new Padded());
        Schedule($"{request.Number}", TimeSpan.FromMilliseconds(request.Number * 137 % 2_000), new Remind(request.Number));
        Notify(request.Number);
        return State;
    }

    public Entries Handle(Forget request)
    {
        Notify(request.Number);
        Erase();
        Emit(new Farewell(request.Number));
        return State;
    }

    public void Handle(Remind message)
    {
        Record(new Booked(-message.Number, 0));
        Notify(-message.Number);
    }

    public void Handle(FarewellSent message) => witness.Require(holds: false, ProfileUsers.NothingReturns, $"{Id} gets {message}");

    protected override Entries Apply(Entries state, object change) =>
        change is Booked booked ? new([.. state.Numbers, booked.Number]) : state;

    private void Notify(int number)
    {
        witness.OnContext("a handler", number, Context);
        Send<AuditTrail>(Id, new Notice(number));
    }
}

public sealed class AuditTrail(Witness witness) : Entity<Entries>, IHandles<Notice>, IHandles<GetEntries, Entries>
{
    protected override Entries Initial => new([]);

    public Entries Handle(GetEntries request) => State;

    public void Handle(Notice message)
    {
        witness.OnContext("a message", message.Number, Context);
        Record(message);
    }

    protected override Entries Apply(Entries state, object change) => new([.. state.Numbers, ((Notice)change).Number]);
}

public sealed class Farewells(Witness witness) : IEffectHandler<Farewell, FarewellSent>
{
    public Task<FarewellSent?> HandleAsync(Effect<Farewell> effect, CancellationToken cancellation)
    {
        witness.OnContext("an effect", effect.Value.Number, CallerContext.Current);
        witness.Farewells.Add(effect.Value.Number);
        return Task.FromResult<FarewellSent?>(new FarewellSent(effect.Value.Number));
    }
}

/// <summary>Lists the events and erasures of each profile, exactly once.</summary>
public sealed class ProfileChanges : StateMachine<ProfileChange, bool>, IProjection<Profile, ProfileChange>, IAnswers<ChangesOf, int[]>
{
    public ProfileChange? CommandOf(ProjectedEvent change) => Profile.NumberOf(change) is { } number ? new(change.EntityId, number) : null;

    public int[] Answer(ChangesOf query) => [.. List<int>(query.Id)];

    protected override bool Apply(ProfileChange command)
    {
        List<int>(command.Id).Add(command.Number);
        return true;
    }
}

/// <summary>Tells the witness of the events and erasures of each profile, at least once.</summary>
public sealed class ProfileWatch(Witness witness) : AtLeastOnceProjection<Profile>
{
    protected override Task HandleAsync(ProjectedEvent change, CancellationToken cancellation)
    {
        if (Profile.NumberOf(change) is not { } number)
            return Task.CompletedTask;
        witness.OnContext("an event", number, change.Context);
        witness.Projected.TryAdd((change.EntityId, change.Number), number);
        return Task.CompletedTask;
    }
}
