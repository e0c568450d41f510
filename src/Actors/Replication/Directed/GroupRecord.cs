using Actors.Membership;
using Actors.Wire;

namespace Actors.Replication;

/// <summary>The record that a view authority keeps for a group: the view in force, the members that have joined it, and those that served in the last active one.</summary>
/// <remarks>
/// A view is active once all its members have durably joined it, and no member serves before. Every view keeps at least one
/// member that served in the last active view. So a read that asks all members of an old view also asks one that has joined the new view first.
/// </remarks>
/// <param name="Epoch">The number of <paramref name="View"/>. Each change increases it by one.</param>
/// <param name="View">The members in order, with the head of a chain first, and at most one learner.</param>
/// <param name="Joined">The members that have durably joined the view.</param>
/// <param name="Serving">The members of the last active view. Each of them holds every committed entry.</param>
/// <param name="MinInView">With fewer members than this, nothing is written. A group that has grown may need more.</param>
/// <param name="Genesis">The frame of the group's first entry.</param>
internal sealed record GroupRecord(
    Epoch Epoch, View View, IReadOnlyList<MemberId> Joined, IReadOnlyList<MemberId> Serving, int MinInView, ReadOnlyMemory<byte> Genesis)
{
    /// <summary>The last member of the last active view. In a chain it may still answer reads by a lease, without knowing of a later view.</summary>
    public MemberId Reader { get; init; }

    /// <summary>
    /// The positions at which the group went on after operators had accepted a loss, oldest first, at most <see cref="ViewRecord.MaxLosses"/>. Each is the epoch of the view and the first
    /// index in it.
    /// </summary>
    public IReadOnlyList<Loss> Losses { get; init; } = [];

    /// <summary>True for the view with which the group goes on after an accepted loss. Its only member keeps its whole log.</summary>
    public bool IsAfterLoss => Losses.Count > 0 && Losses[^1].At.Epoch == Epoch;

    /// <summary>True when all members have joined the view.</summary>
    public bool IsActive => Joined.Count == View.Members.Count;

    public void Write(ByteWriter writer)
    {
        writer.Int64(Epoch.Value);
        Fields.WriteIds(writer, View.Members);
        Fields.WriteIds(writer, View.Learners);
        Fields.WriteNodes(writer, View.Nodes);
        Fields.WriteIds(writer, Joined);
        Fields.WriteIds(writer, Serving);
        writer.Int32(MinInView);
        writer.Block(Genesis.Span);
        Fields.WriteId(writer, Reader);
        Fields.WriteLosses(writer, Losses);
    }

    public byte[] Encode()
    {
        var writer = new ByteWriter();
        Write(writer);
        return writer.ToArray();
    }

    /// <exception cref="MalformedException">The bytes are not a record.</exception>
    public static GroupRecord Read(ref ByteReader reader)
    {
        var epoch = new Epoch(reader.Int64());
        var members = Fields.ReadIds(ref reader);
        if (members.Count == 0 || epoch.Value < 1)
            throw new MalformedException("a group's record has no view");
        var view = new View(members, Fields.ReadIds(ref reader)) { Nodes = Fields.ReadNodes(ref reader) };
        return new GroupRecord(
            epoch, view, Fields.ReadIds(ref reader), Fields.ReadIds(ref reader), reader.Int32(), reader.Block())
        {
            Reader = Fields.ReadId(ref reader),
            Losses = Fields.ReadLosses(ref reader),
        };
    }

    public static GroupRecord Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new ByteReader(bytes);
        return Read(ref reader);
    }
}
