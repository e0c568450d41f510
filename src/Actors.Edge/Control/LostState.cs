using System.Text;
using Actors.Edge.Settings;
using Actors.Replication;

namespace Actors.Edge.Control;

/// <summary>A control group that has lost all its settings waits, because its empty state would take each site from the edges.</summary>
internal static class LostState
{
    /// <summary>From this level of <see cref="ControlMachine"/> on, commands wait too. Queries wait at each level.</summary>
    public const byte Level = 3;

    public const string Advice = "the edges keep their sites as if cut off, until you run 'actors restore --all' "
        + "with a backup from before the loss, or 'actors edges begin-empty'";

    private const string BegunEmpty = "begun-empty";
    private const string Keys = ControlState.Subjects + "key ";
    private const string Distributions = ControlState.Subjects + "distribution ";

    /// <summary>True when the state has only the mark of a new history.</summary>
    public static bool IsLost(this IStateReader state) => ControlState.RevisionsOf(state) is { Last: > 0 } revisions
        && revisions.Last == revisions.History && !state.ReadAll<long>(ControlState.Subjects).Any() && !state.Read<bool>(BegunEmpty);

    public static void RequireNotLost(this IStateReader state)
    {
        if (state.IsLost())
            throw new CommandRejectedException($"the control group has lost its settings: {Advice}");
    }

    /// <returns>The revision of the empty state.</returns>
    public static long BeginEmpty(this IStateSpace state)
    {
        if (!state.IsLost() && !state.Read<bool>(BegunEmpty))
            throw new CommandRejectedException("the control group has not lost its settings, so it does not wait to begin empty");
        state.Write(BegunEmpty, true);
        return ControlState.RevisionsOf(state).History;
    }

    /// <summary>True for the row of a signing key, and of a distribution unless the configuration has made it as it is.</summary>
    /// <remarks>The network writes all other rows by itself, or does not need them after a restore.</remarks>
    public static bool IsOperatorsWork(this IStateReader state, byte[] key)
    {
        var name = Encoding.UTF8.GetString(key);
        if (!name.StartsWith(Distributions, StringComparison.Ordinal))
            return name.StartsWith(Keys, StringComparison.Ordinal);
        var id = name[Distributions.Length..];
        var isUnchanged = DistributionId.Of(state.Read<long>(name)) == id;
        return !(isUnchanged && state.ReadAll<string>("configured/").Contains(id));
    }
}
