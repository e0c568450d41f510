using Actors.Replication;

namespace Actors.Hosting.Http.Recording;

/// <summary>A replica has taken a role, or its view has changed.</summary>
/// <param name="At">When, in milliseconds since 1970.</param>
/// <param name="Group">Its group.</param>
/// <param name="Role">The role, as in the status.</param>
/// <param name="Epoch">The epoch of the replica.</param>
/// <param name="Leader">The primary or head that it knows; empty when it knows of none.</param>
/// <param name="Members">The members of the view.</param>
/// <param name="Silence">How long the replica had not heard from the leader before, in milliseconds. -1 when that is not known.</param>
/// <param name="IsHandedOver">The leader before has asked this replica to take over.</param>
internal sealed record Moment(long At, string Group, string Role, long Epoch, string Leader, IReadOnlyList<string> Members, int Silence, bool IsHandedOver = false)
{
    public static Moment Of(Standing standing, long at, int silence) => new(
        at, standing.Group.Value, Roles.NameOf(standing.Role), standing.Epoch.Value, standing.Leader.Value, [.. standing.Members.Select(member => member.Value)], silence, standing.IsHandedOver);
}
