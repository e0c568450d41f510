using System.Text.Json;
using System.Text.Json.Serialization;
using Actors.Broadcast;
using Actors.Membership;

namespace Actors.Hosting.Http;

/// <summary>A broadcast group as this node knows it, with its guarantees in a few words.</summary>
internal sealed record BroadcastEntry(string Group, string Spec, IReadOnlyList<string> Members)
{
    private static readonly TimeSpan MembersTimeout = TimeSpan.FromMilliseconds(200);

    /// <summary>Why this node cannot deliver the group's messages, and what helps. Left out while it knows no reason.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Trouble { get; init; }

    public static async Task<BroadcastEntry> OfAsync(IBroadcast broadcast, GroupId id)
    {
        var group = broadcast.Group(id);
        var members = await MembersAsync(group);
        return new BroadcastEntry(id.Value, InWords(group.Settings.Spec), [.. members.Select(node => node.Value)])
        {
            Trouble = (broadcast as BroadcastHandle)?.TroubleOf(id),
        };
    }

    public string Line() =>
        Trouble ?? $"broadcast group '{Group}' on {string.Join(", ", Members)}: {Spec.Replace(" ·", ",", StringComparison.Ordinal)}";

    private static async Task<IEnumerable<NodeId>> MembersAsync(IBroadcastGroup group)
    {
        if (group.Settings.HasFixedMembers)
            return group.Settings.Members;
        try
        {
            var view = await group.MembersAsync().WaitAsync(MembersTimeout);
            return view.Number > 0 ? view.Members.Select(member => member.Node) : group.Settings.Members;
        }
        catch (TimeoutException)
        {
            return group.Settings.Members;
        }
    }

    private static string InWords(BroadcastSpec spec)
    {
        var order = spec.Ordering is Ordering.None ? "no" : Word(spec.Ordering);
        return $"{Word(spec.Reliability)} · {order} order · {Word(spec.Faults)} faults";

        static string Word(Enum value) => JsonNamingPolicy.KebabCaseLower.ConvertName(value.ToString()).Replace(',', '+');
    }
}
