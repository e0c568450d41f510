using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using Actors.Membership;

namespace Actors.Replication;

/// <summary>A replica is in a state that the protocol rules out. It leaves service, and its data is kept as it is.</summary>
public class InvariantViolation : Exception
{
    /// <summary>Creates the exception with one line that names the invariant and the values that break it.</summary>
    public InvariantViolation(string message) : base(message)
    {
    }

    /// <summary>Within a call of a state machine, any other violation is the application's.</summary>
    internal bool IsOfLibrary { get; private init; }

    internal static void Require([DoesNotReturnIf(false)] bool condition, string message)
    {
        if (!condition)
            throw new InvariantViolation(message) { IsOfLibrary = true };
    }

    internal static void Require([DoesNotReturnIf(false)] bool condition, [InterpolatedStringHandlerArgument(nameof(condition))] ref TextIfBroken message)
    {
        if (!condition)
            throw new InvariantViolation(message.ToStringAndClear()) { IsOfLibrary = true };
    }
}

/// <summary>The primary has another entry where this replica has a committed one. This can happen only in a lossy group.</summary>
internal sealed class ContradictionException(string message, long index) : InvariantViolation(message)
{
    /// <summary>The index of the two entries.</summary>
    public long Index { get; } = index;

    public static void Require(bool condition, LogPosition theirs, LogPosition own)
    {
        if (!condition)
            throw new ContradictionException($"the primary has {theirs} where {own} is committed", theirs.Index);
    }
}

/// <summary>A replica of a lossy group has applied entries that the group went on without. It forgets everything and comes back as a new member.</summary>
internal sealed class SupersededException(string message) : Exception(message);

/// <summary>The message for a broken rule. It is formatted only when the rule is broken, so a check on a hot path costs no more than its condition.</summary>
[InterpolatedStringHandler]
internal ref struct TextIfBroken
{
    private DefaultInterpolatedStringHandler _text;

    public TextIfBroken(int literalLength, int formattedCount, bool condition, out bool isBroken)
    {
        isBroken = !condition;
        if (isBroken)
            _text = new DefaultInterpolatedStringHandler(literalLength, formattedCount);
    }

    public void AppendLiteral(string text) => _text.AppendLiteral(text);

    public void AppendFormatted<T>(T value) => _text.AppendFormatted(value);

    public void AppendFormatted<T>(T value, string format) => _text.AppendFormatted(value, format);

    public string ToStringAndClear() => _text.ToStringAndClear();
}
