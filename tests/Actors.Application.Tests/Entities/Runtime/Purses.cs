using System.Text.Json.Serialization;
using Actors.Replication;
using Actors.Typed;

namespace Actors.Application.Tests.Durable;

/// <summary>Without any time, it only reads.</summary>
[Name("purse-pay-in")] internal sealed record PayIn(long Cents, int Times = 1, bool IsRefused = false) : IRequest<long>;
[Name("purse-paid-in")] internal sealed record PaidIn(long Cents);

[Name("purse-money")]
internal sealed class Money
{
    public long Cents { get; set; }

    public Guid Stamp { get; set; }

    public long Age => System.Diagnostics.Stopwatch.GetTimestamp() + Cents;

    [Derived, JsonIgnore]
    public long? Cache { get; set; }
}

/// <summary>An entity with a mutable state. Each class below is careless in another way.</summary>
internal abstract class Purse : Entity<Money>, IHandles<PayIn, long>
{
    protected virtual long Cents => State.Cache ??= State.Cents;

    public long Handle(PayIn request)
    {
        for (var i = 0; i < request.Times; i++)
            Record(new PaidIn(request.Cents));
        return request.IsRefused ? throw new CommandRejectedException("no") : Cents;
    }

    protected override Money Apply(Money state, object change)
    {
        state.Cents += ((PaidIn)change).Cents;
        state.Cache = null;
        return state;
    }
}

internal sealed class InitialAsProperty : Purse
{
    protected override Money Initial { get; } = new();
}

/// <typeparam name="TTest">Gives each test its own static field.</typeparam>
internal sealed class InitialAsStatic<TTest> : Purse
{
    private static readonly Money Empty = new();

    protected override Money Initial => Empty;
}

internal sealed class FieldOfTheClass : Purse
{
    private long _cents;

    protected override long Cents => _cents;

    protected override Money Apply(Money state, object change)
    {
        _cents += ((PaidIn)change).Cents;
        return state;
    }
}

/// <summary>It vouches wrongly, so only a replay finds its mistake.</summary>
internal sealed class Forgetful : Purse
{
    [TrustedCode]
    protected override Money Apply(Money state, object change)
    {
        state.Stamp = Guid.NewGuid();
        return state;
    }
}

internal sealed class CountingPurse(Knobs knobs) : Purse
{
    protected override Money Apply(Money state, object change)
    {
        knobs.CountApply();
        return knobs.IsAway ? throw new FormatException("broken") : base.Apply(state, change);
    }
}
