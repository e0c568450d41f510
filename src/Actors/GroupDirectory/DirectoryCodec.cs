using Actors.Membership;
using Actors.Replication;
using Actors.Wire;

namespace Actors.GroupDirectory;

/// <summary>The byte layout of requests to the directory and of its answers: a letter, then the fields in the order of their record.</summary>
internal static class DirectoryCodec
{
    public static byte[] Write(AuthorityRequest request)
    {
        var w = new ByteWriter();
        w.Byte((byte)(request switch
        {
            FoundGroup => 'F',
            TakeIn => 'T',
            ChangeView => 'C',
            HasJoined => 'J',
            ChangeNodes => 'N',
            GoOnFrom => 'L',
            TellRecord => 'S',
            ActivateChange => 'A',
            GiveUpChange => 'G',
            ReadRecord => 'R',
            ReadEpochs => 'E',
            _ => throw new ArgumentException($"no codec for {request.GetType().Name}"),
        }));
        w.Text(request.Group.Value);
        switch (request)
        {
            case FoundGroup m:
                w.Text(m.Node.Value);
                w.UInt128(m.Incarnation.Value);
                Fields.WriteNodes(w, m.Members);
                w.Int32(m.MinInView);
                m.Limits.Write(w);
                break;
            case TakeIn m:
                w.Text(m.Node.Value);
                w.UInt128(m.Incarnation.Value);
                break;
            case ChangeView m:
                w.Int64(m.Expected.Value);
                Fields.WriteIds(w, m.Next.Members);
                Fields.WriteIds(w, m.Next.Learners);
                break;
            case HasJoined m:
                w.Int64(m.Epoch.Value);
                Fields.WriteId(w, m.Id);
                break;
            case ChangeNodes m:
                w.Text(m.Node.Value);
                w.Bool(m.Join);
                break;
            case GoOnFrom m:
                w.Int64(m.Expected.Value);
                w.Text(m.Node.Value);
                w.UInt128(m.Incarnation.Value);
                Fields.WritePosition(w, m.Last);
                break;
            case TellRecord m:
                w.Text(m.Node.Value);
                w.UInt128(m.Incarnation.Value);
                m.Record.Write(w);
                break;
            case ActivateChange m:
                w.Bool(m.From is ViewAuthority.Directory);
                m.Change.Write(w);
                break;
            case GiveUpChange m:
                w.UInt128(m.Genesis);
                Fields.WritePosition(w, m.At);
                break;
            case ReadEpochs m:
                w.Int32(m.Groups.Count);
                foreach (var group in m.Groups)
                    w.Text(group.Value);
                break;
        }

        return w.ToArray();
    }

    /// <exception cref="MalformedException">The bytes are not a request.</exception>
    public static AuthorityRequest ReadRequest(ReadOnlyMemory<byte> bytes, int level = ModeDecisions.Level)
    {
        var r = new ByteReader(bytes);
        var letter = (char)r.Byte();
        var group = Fields.ReadGroup(ref r);
        return letter switch
        {
            'F' => new FoundGroup(group, Node(ref r), new Incarnation(r.UInt128()), Nodes(ref r), r.Int32(), GroupLimits.Read(ref r)),
            'T' => new TakeIn(group, Node(ref r), new Incarnation(r.UInt128())),
            'C' => new ChangeView(group, new Epoch(r.Int64()), new View(Fields.ReadIds(ref r), Fields.ReadIds(ref r))),
            'J' => new HasJoined(group, new Epoch(r.Int64()), Fields.ReadId(ref r)),
            'N' => new ChangeNodes(group, Node(ref r), r.Bool()),
            'L' => new GoOnFrom(group, new Epoch(r.Int64()), Node(ref r), new Incarnation(r.UInt128()), Fields.ReadPosition(ref r)),
            'S' => new TellRecord(group, Node(ref r), new Incarnation(r.UInt128()), GroupRecord.Read(ref r)),
            'A' when level >= ModeDecisions.Level => new ActivateChange(group, r.Bool() ? ViewAuthority.Directory : ViewAuthority.Self, ModeRecord.Read(ref r)),
            'G' when level >= ModeDecisions.Level => new GiveUpChange(group, r.UInt128(), Fields.ReadPosition(ref r)),
            'R' => new ReadRecord(group),
            'E' => new ReadEpochs(Groups(ref r)),
            _ => throw new MalformedException($"the directory knows no request '{letter}'"),
        };
    }

    /// <summary>The record of a group, or no bytes when the group is not known. Used in the state and in replies.</summary>
    public static byte[] Write(GroupRecord? record) => record?.Encode() ?? [];

    public static GroupRecord? Record(ReadOnlyMemory<byte> bytes) => bytes.Length == 0 ? null : GroupRecord.Decode(bytes);

    /// <summary>The answer to every request except <see cref="ReadEpochs"/>: the record, then the members that the directory waits for and the last change of mode, if there are any.</summary>
    public static byte[] Write(GroupRecord? record, IReadOnlyList<MemberId> awaited, ModeRecord? changed = null)
    {
        record ??= changed?.First;
        if (record is null || (awaited.Count == 0 && changed is null))
            return Write(record);
        var w = new ByteWriter();
        record.Write(w);
        Fields.WriteIds(w, awaited);
        changed?.Write(w);
        return w.ToArray();
    }

    public static AuthorityReply Reply(ReadOnlyMemory<byte> bytes)
    {
        if (bytes.Length == 0)
            return new AuthorityReply(null, "");
        var r = new ByteReader(bytes);
        return new AuthorityReply(GroupRecord.Read(ref r), "") { Awaited = r.Remaining > 0 ? Fields.ReadIds(ref r) : [], Changed = r.Remaining > 0 ? ModeRecord.Read(ref r) : null };
    }

    /// <summary>The answer to <see cref="ReadEpochs"/>.</summary>
    public static byte[] Write(IReadOnlyList<Epoch> epochs)
    {
        var w = new ByteWriter();
        w.Int32(epochs.Count);
        foreach (var epoch in epochs)
            w.Int64(epoch.Value);
        return w.ToArray();
    }

    public static IReadOnlyList<Epoch> Epochs(ReadOnlyMemory<byte> bytes)
    {
        var r = new ByteReader(bytes);
        return ByteReader.Array(ref r, 8, (ref ByteReader r) => new Epoch(r.Int64()));
    }

    private static GroupId[] Groups(ref ByteReader r)
    {
        var groups = ByteReader.Array(ref r, 4 + 1, Fields.ReadGroup);
        return groups.Length <= ReadEpochs.MaxGroups ? groups : throw new MalformedException($"{groups.Length} epochs are asked for at once; at most {ReadEpochs.MaxGroups} are told");
    }

    private static NodeId Node(ref ByteReader r)
    {
        var node = Fields.ReadNode(ref r);
        return node.IsNone ? throw new MalformedException("a node name is missing") : node;
    }

    private static List<NodeId> Nodes(ref ByteReader r)
    {
        var count = r.Count(4 + 1);
        if (count is 0 or > ViewRecord.MaxMembers)
            throw new MalformedException($"a group of {count} members; 1 to {ViewRecord.MaxMembers} are allowed");
        var nodes = new List<NodeId>(count);
        for (var i = 0; i < count; i++)
            nodes.Add(Node(ref r));
        return nodes;
    }
}
