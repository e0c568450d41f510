namespace Actors.Contracts;

/// <summary>Finds out which case of this program's union reads the JSON of a kept case. That JSON has no name of a case.</summary>
/// <param name="reads">True when an own case has the kind of a kept one.</param>
internal sealed class UnionCases(Schema kept, Schema own, Func<SchemaPart, SchemaPart, bool> reads)
{
    /// <summary>The case with the same name, or else the only new one of its kind. Null without either.</summary>
    public SchemaPart? SuccessorOf(SchemaPart stored)
    {
        if (own.Parts.Find(each => each.Name == stored.Name) is { } namesake)
            return namesake;
        var added = own.Parts.FindAll(each => reads(each, stored) && !kept.Parts.Exists(other => other.Name == each.Name));
        return added is [var only] ? only : null;
    }

    /// <summary>Another case that has got a member of the stored one. A classifier tells objects apart by their members.</summary>
    public (string Case, string Member)? RivalOf(SchemaPart stored)
    {
        var successor = SuccessorOf(stored);
        foreach (var other in own.Parts.Where(each => each != successor))
        {
            var earlier = kept.Parts.Where(each => SuccessorOf(each) == other).SelectMany(MembersOf);
            if (MembersOf(other).Except(earlier).Intersect(MembersOf(stored)).FirstOrDefault() is { } member)
                return (other.Name, member);
        }

        return null;
    }

    private static IEnumerable<string> MembersOf(SchemaPart part) =>
        part.Schema.Kind is Schema.Object ? part.Schema.Parts.Select(member => member.Name) : [];
}
