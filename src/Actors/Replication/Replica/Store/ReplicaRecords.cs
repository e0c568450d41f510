using System.Buffers.Binary;
using Actors.Membership;
using Actors.Storage;

namespace Actors.Replication;

/// <summary>The records that a replica keeps beside its log and state: its promise, its membership and the group's first entry.</summary>
internal sealed class ReplicaRecords(GroupKeys keys)
{
    private bool _promiseChanged;
    private bool _membershipChanged;
    private bool _genesisChanged;
    private GroupRecord? _unsavedView;
    private long _promiseSave;      // the save that holds the present promise

    public Promise Promise { get; private set; }

    /// <summary>The member id; none until a view has taken this data folder in.</summary>
    public MemberId Id { get; private set; }

    /// <summary>The latest committed view that left out a member id of this data folder, as far as this replica knows.</summary>
    public LogPosition LeftOutBy { get; private set; }

    /// <summary>The frame of the group's first entry; empty before there is a group.</summary>
    public ReadOnlyMemory<byte> Genesis { get; private set; }

    /// <summary>The highest log index that any run of this node has reached, as far as it is known. Only lossy groups use it.</summary>
    public long Past { get; private set; }

    public bool HasChanges => _promiseChanged || _membershipChanged || _genesisChanged || _unsavedView is not null;

    public bool HasNewPromise => _promiseChanged;

    /// <summary>Reads the records of earlier runs. Returns the highest index that was known to be committed.</summary>
    public long Load(IStore store)
    {
        if (store.Get(Table.Meta, keys.Promise) is { } promise)
            Promise = Replication.Promise.Decode(promise);
        if (store.Get(Table.Meta, keys.Past) is { } past)
            Past = BinaryPrimitives.ReadInt64LittleEndian(past);
        Genesis = store.Get(Table.Meta, keys.Genesis);
        if (store.Get(Table.Meta, keys.Membership) is not { } bytes)
            return 0;
        var membership = MembershipRecord.Decode(bytes);
        (Id, LeftOutBy) = (membership.Id, membership.LeftOutBy);
        return membership.Commit;
    }

    /// <summary>Promises to accept nothing of an epoch below <paramref name="epoch"/>, and gives the vote in that epoch to <paramref name="vote"/>, unless that is none.</summary>
    public void Vote(Epoch epoch, MemberId vote)
    {
        InvariantViolation.Require(epoch > Promise.Epoch || (epoch == Promise.Epoch && Promise.VotedFor.IsNone), $"a second vote in epoch {epoch}");
        Promise = new Promise(epoch, vote, Promise.NoVoteFor);
        _promiseChanged = true;
    }

    /// <summary>Promises not to vote for <paramref name="time"/>. After a restart the replica waits for the longest time that it ever promised.</summary>
    public void VoteForNobody(TimeSpan time)
    {
        if (time > Promise.NoVoteFor)
            PromiseOnly(time);
    }

    /// <summary>Replaces the time of the promise. It may be shorter only when no lease relies on the present one.</summary>
    public void PromiseOnly(TimeSpan time)
    {
        Promise = Promise with { NoVoteFor = time };
        _promiseChanged = true;
    }

    /// <summary>True when the present promise is durable. Saves up to <paramref name="durable"/> are.</summary>
    public bool PromiseIsDurable(long durable) => !_promiseChanged && durable >= _promiseSave;

    public void TakeId(MemberId id)
    {
        Id = id;
        _membershipChanged = true;
    }

    /// <summary>Drops the member id, because the committed view <paramref name="by"/> leaves it out.</summary>
    public void LoseId(LogPosition by = default)
    {
        LeftOutBy = by > LeftOutBy ? by : LeftOutBy;
        TakeId(default);
    }

    /// <summary>Marks the commit index as changed, so that the next save keeps it. After a restart of the whole group the replicas must still know which views are committed.</summary>
    public void NoteCommit() => _membershipChanged = true;

    public void TakeGenesis(ReadOnlyMemory<byte> frame) => (Genesis, _genesisChanged) = (frame, true);

    /// <summary>The next save keeps this view from the directory.</summary>
    public void TakeView(GroupRecord record) => _unsavedView = record;

    /// <summary>Adds what has changed to the writes of save <paramref name="number"/>.</summary>
    public void AddTo(WriteSet writes, long number, long commit)
    {
        if (_promiseChanged)
        {
            writes.Put(Table.Meta, keys.Promise, Promise.Encode());
            _promiseSave = number;
        }

        if (_membershipChanged)
            writes.Put(Table.Meta, keys.Membership, MembershipAt(commit));
        if (_genesisChanged)
            writes.Put(Table.Meta, keys.Genesis, Genesis);
        if (_unsavedView is not null)
            writes.Put(Table.Meta, keys.Record, _unsavedView.Encode());
        _unsavedView = null;
        (_promiseChanged, _membershipChanged, _genesisChanged) = (false, false, false);
    }

    /// <summary>Adds the index that the log has reached. Only lossy groups use it. It is not synced: a crash may lose the latest value, and the reported loss is then a lower bound.</summary>
    public void AddPast(WriteSet writes, long index)
    {
        var bytes = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, index);
        writes.Put(Table.Meta, keys.Past, bytes);
    }

    /// <summary>The membership record to store, where <paramref name="commit"/> is the highest index that is known to be committed.</summary>
    public byte[] MembershipAt(long commit) => new MembershipRecord(Id, commit, LeftOutBy).Encode();
}
