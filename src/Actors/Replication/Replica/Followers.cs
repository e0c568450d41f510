using Actors.Membership;

namespace Actors.Replication;

/// <summary>The replicas that take entries from a primary, in the order of their member ids.</summary>
internal sealed class Followers
{
    public int Count => All.Length;

    /// <summary>A change replaces the array. So a loop over it may add and remove followers.</summary>
    public Progress[] All { get; private set; } = [];

    public Progress? Find(MemberId id)
    {
        foreach (var follower in All)
        {
            if (follower.Id == id)
                return follower;
        }

        return null;
    }

    /// <summary>Adds a follower. A follower that is known already begins anew.</summary>
    public void Put(Progress follower) => All = [.. All.Where(other => other.Id != follower.Id).Append(follower).OrderBy(other => other.Id)];

    public void KeepOnly(IReadOnlySet<MemberId> members) => All = Array.FindAll(All, follower => members.Contains(follower.Id));

    public void Clear() => All = [];
}
