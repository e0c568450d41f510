using System.Buffers;
using Actors.Membership;
using Actors.Replication;
using Actors.Wire;

namespace Actors.GroupDirectory;

/// <summary>The directory as a state machine. It holds the record of each directed group, and changes it by compare-and-swap on the record's epoch.</summary>
/// <remarks>
/// The directory is not on the data path: a group asks it only when a member fails, joins or is about to join. It runs on a primary-backup group that commits
/// by majority. The protocol is Vertical Paxos (Lamport, Malkhi and Zhou, PODC 2009) with a stricter activation. A view is active only when all its members
/// have durably joined it, and it must keep at least one member that served in the last active view.
/// </remarks>
internal sealed class DirectoryMachine : IStateMachine, IHasBaseLevel, ILossAware, INeedsNoGuard
{
    /// <summary>The group of a directory on <paramref name="members"/>: an odd number of nodes, preferably three or five.</summary>
    public static GroupSettings Group(IReadOnlyList<NodeId> members)
    {
        ArgumentNullException.ThrowIfNull(members);
        return new GroupSettings
        {
            Id = GroupSettings.Directory,
            InitialMembers = members,
            Commit = CommitRule.Majority,
            MinInView = 1,
            StateMachine = () => new DirectoryMachine(),
        };
    }

    /// <inheritdoc/>
    public byte HighestLevel => ModeDecisions.Level;

    public byte BaseLevel => ModeDecisions.Level;

    /// <inheritdoc/>
    public void Apply(ReadOnlySpan<byte> command, ApplyContext context, IBufferWriter<byte> reply)
    {
        ArgumentNullException.ThrowIfNull(context);
        ArgumentNullException.ThrowIfNull(reply);
        var request = Read(command, context.State.Level);
        var before = Record(context.State, request.Group);
        if (AppliesToMode(request, before, context.State))
        {
            reply.Write(Known(context.State, request.Group));
            return;
        }

        var refusal = "";
        var after = Recollection.IsNeeded(context.State, request.Group, before) ? Recollection.Apply(context.State, request, before, context.Index, out refusal) : null;
        after ??= request switch
        {
            TellRecord => before,       // the record is no longer in doubt
            FoundGroup m => before ?? Found(m, context),
            TakeIn m => before?.WithLearner(m.Node, m.Incarnation, context.Index, out refusal),
            ChangeView m => before?.WithView(m.Expected, m.Next, out refusal),
            HasJoined m => before?.WithJoined(m.Epoch, m.Id),
            GoOnFrom m => before?.WithLoss(m, context.Index, out refusal),
            ChangeNodes m => m.Join ? before?.WithNode(m.Node, out refusal) : before?.WithoutNode(m.Node, out refusal),
            _ => throw new CommandRejectedException($"{request.GetType().Name} is a query"),
        };
        if (refusal.Length > 0)
            throw new CommandRejectedException(refusal);
        if (after is not null && !ReferenceEquals(after, before))
            context.State.Put(Key('g', request.Group), after.Encode());
        reply.Write(DirectoryCodec.Write(after, Recollection.Awaited(context.State, request.Group, after), ModeDecisions.Latest(context.State, request.Group)));
    }

    /// <inheritdoc/>
    public bool NeedsTerms => true;

    /// <inheritdoc/>
    public void OnAcceptedLoss(ApplyContext context)
    {
        ArgumentNullException.ThrowIfNull(context);
        Recollection.Begin(context.State);
    }

    /// <inheritdoc/>
    public void Query(ReadOnlySpan<byte> query, IStateReader state, IBufferWriter<byte> reply)
    {
        ArgumentNullException.ThrowIfNull(state);
        ArgumentNullException.ThrowIfNull(reply);
        reply.Write(Read(query, state.Level) switch
        {
            ReadEpochs m => DirectoryCodec.Write([.. m.Groups.Select(group => EpochOf(state, group))]),
            var m => Known(state, m.Group),
        });
    }

    /// <summary>Decides on a change of mode, or ignores a request that would bring an earlier mode back. False for all other requests.</summary>
    private static bool AppliesToMode(AuthorityRequest request, GroupRecord? record, IStateSpace state)
    {
        switch (request)
        {
            case GiveUpChange m:
                ModeDecisions.Decide(state, m.Group, m.Genesis, m.At);
                return true;
            case ActivateChange m:
                if (ModeDecisions.Activate(state, m, Recollection.IsNeeded(state, m.Group, record) ? null : record) is { } change)
                    OpenOrClose(state, m.Group, change);
                return true;
            case TellRecord m:
                return m.Record.Epoch < ModeDecisions.Latest(state, m.Group)?.Since;
            default:
                return request is FoundGroup && ModeDecisions.Latest(state, request.Group) is not null;
        }
    }

    private static void OpenOrClose(IStateSpace state, GroupId group, ModeRecord change)
    {
        Recollection.End(state, group);
        if (change.Mode.Authority is ViewAuthority.Directory)
            state.Put(Key('g', group), change.First.Encode());
        else
            state.Delete(Key('g', group));
    }

    private static Epoch EpochOf(IStateReader state, GroupId group)
    {
        var record = Record(state, group);
        return Recollection.IsNeeded(state, group, record) ? ReadEpochs.InDoubt : record?.Epoch ?? Epoch.Zero;
    }

    private static byte[] Known(IStateReader state, GroupId group)
    {
        var record = Record(state, group);
        return DirectoryCodec.Write(record, Recollection.Awaited(state, group, record), ModeDecisions.Latest(state, group));
    }

    // The directory remembers a group that was founded. So machines whose disks were wiped cannot found it a second time.
    private static GroupRecord? Found(FoundGroup m, ApplyContext context)
    {
        var folders = Founders(context.State, m);
        folders[m.Node] = m.Incarnation;
        if (!m.Members.All(folders.ContainsKey))
        {
            SaveFounders(context.State, m, folders);
            return null;
        }

        context.State.Delete(Key('f', m.Group));
        var members = m.Members.Select(n => new MemberId(n, folders[n], LogPosition.Zero)).ToList();
        var view = new ViewRecord(new View(members, []), CommitRule.All, m.Limits);
        var draft = new EntryDraft(EntryKind.View, default, 0, 0, default, view.Encode());
        var genesis = LogEntry.Create(new LogPosition(new Epoch(1), 1), default, context.Timestamp.ToUnixTimeMilliseconds(), draft);
        return GroupChanges.Found(members, m.MinInView, genesis.Frame);
    }

    private static SortedDictionary<NodeId, Incarnation> Founders(IStateReader state, FoundGroup m)
    {
        var folders = new SortedDictionary<NodeId, Incarnation>();
        if (state.Get(Key('f', m.Group)) is not { } bytes)
            return folders;
        var reader = new ByteReader(bytes);
        var members = reader.Text();
        if (members != Text(m.Members))
            throw new CommandRejectedException(
                $"group '{m.Group}' {FoundGroup.Begun.With(members)} {m.Node} is configured with {Text(m.Members)}");
        for (var i = reader.Count(4 + 16); i > 0; i--)
            folders.Add(Fields.ReadNode(ref reader), new Incarnation(reader.UInt128()));
        return folders;
    }

    private static void SaveFounders(IStateSpace state, FoundGroup m, SortedDictionary<NodeId, Incarnation> folders)
    {
        var writer = new ByteWriter();
        writer.Text(Text(m.Members));
        writer.Int32(folders.Count);
        foreach (var (node, incarnation) in folders)
        {
            writer.Text(node.Value);
            writer.UInt128(incarnation.Value);
        }

        state.Put(Key('f', m.Group), writer.ToArray());
    }

    private static string Text(IReadOnlyList<NodeId> members) => $"[{string.Join(", ", members)}]";

    private static GroupRecord? Record(IStateReader state, GroupId group) => DirectoryCodec.Record(state.Get(Key('g', group)));

    private static AuthorityRequest Read(ReadOnlySpan<byte> bytes, int level)
    {
        try
        {
            return DirectoryCodec.ReadRequest(bytes.ToArray(), level);
        }
        catch (MalformedException e)
        {
            throw new CommandRejectedException(e.Message);      // stored in the replicated state, like the texts in GroupChanges
        }
    }

    private static byte[] Key(char space, GroupId group) => System.Text.Encoding.ASCII.GetBytes($"{space}{group}");
}
