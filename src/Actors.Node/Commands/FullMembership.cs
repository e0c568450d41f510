using System.Diagnostics;
using Actors.Hosting.Http;

namespace Actors.Node.Commands;

/// <summary>Waits until a node is a full member again, for <c>restart</c> and <c>repair</c>.</summary>
internal static class FullMembership
{
    /// <summary>How long a node may take to become a member again.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    /// <summary>Waits until all members of all groups serve, and <paramref name="node"/> has everything that is committed now. Returns null then, or what is still missing after <see cref="Patience"/>.</summary>
    /// <remarks>
    /// A restarted node may still count itself a member although a view without it is on its way. Once the node has everything that was committed before, it has
    /// also seen that view.
    /// </remarks>
    public static async Task<string?> UntilWholeAsync(NodeClient client, string node)
    {
        var committed = (await client.StatusAsync()).Groups.ToDictionary(group => group.Name, group => group.Members.Max(member => member.CommitIndex));
        for (var clock = Stopwatch.StartNew(); ; await Task.Delay(100))
        {
            var status = await client.StatusAsync();
            var behind = status.Groups.FirstOrDefault(group => group.Members.Any(member => member.Node == node && member.CommitIndex < committed.GetValueOrDefault(group.Name)));
            var trouble = Missing(status) ?? (behind is null ? null : $"{node} has not caught up in group '{behind.Name}'");
            if (trouble is null || clock.Elapsed > Patience)
                return trouble;
        }
    }

    /// <summary>One line about a node other than <paramref name="except"/> that is not a full member, or about a group without a primary or head. Null when there is no such problem.</summary>
    public static string? Missing(StatusDocument status, string? except = null) => status.Groups
        .Select(group => group.Members.FirstOrDefault(member => member.Node != except && !Roles.IsMember(member.Role)) is { } member
            ? $"{member.Node} is {member.Role} in group '{group.Name}'"
            : group.Members.Any(m => Roles.Leads(m.Role)) ? null : $"group '{group.Name}' has no primary or head")
        .FirstOrDefault(trouble => trouble is not null);
}
