using Actors.Persistence.EntityStore;
using Actors.Replication;
using Actors.Wire;

namespace Actors.Persistence.IndexStore;

/// <summary>The second byte of <see cref="JournalRequest.ChangeIndex"/>. The numbers are in logs, so they stay.</summary>
internal enum IndexCommand : byte
{
    /// <summary>Adds an index, or empties one that has a lower epoch.</summary>
    Declare = 1,

    /// <summary>Begins a walk that makes all rows again with other code.</summary>
    Refresh = 2,

    /// <summary>Rows that the builder has made, and perhaps the next cursor of its walk.</summary>
    Build = 3,
    LeaveOut = 4,
    Drop = 5,
}

/// <summary>The rows that the builder has made of one entity at one version.</summary>
internal sealed record BuiltRows(byte[] PersistenceId, long Version, RowSet Set);

/// <summary>The builder has sent the rows of all ids after one up to another.</summary>
/// <param name="To">Null at the end of the ids.</param>
internal sealed record WalkStep(byte[] From, byte[]? To, int Ids);

/// <summary>Applies one command of a builder or an operator. The answer is false when it has found nothing to change.</summary>
internal sealed class IndexCommands(ApplyContext context)
{
    private readonly IndexWriter _writer = new(context);

    /// <summary>True when a group has an id that may be of the index.</summary>
    public static bool HasIds(IStateReader state, ReadOnlySpan<byte> prefix) =>
        state.Scan(JournalKeys.Id(prefix), IndexKeys.End(JournalKeys.Id(prefix))).Any();

    public void Apply(ref ByteReader reader, ByteWriter answer)
    {
        var command = (IndexCommand)reader.Byte();
        var index = _writer.Catalog.Find(reader.Int64());
        var isDone = command switch
        {
            IndexCommand.Declare => Declare(index, IndexDefinition.Decode(reader.Block()), code: reader.Int64(), epoch: reader.Int64()),
            _ when index is null => false,
            IndexCommand.Refresh => Refresh(index, code: reader.Int64()),
            IndexCommand.Build => Build(index, ref reader),
            IndexCommand.LeaveOut => LeaveOut(index, reader.Block().Span),
            IndexCommand.Drop => Drop(index),
            _ => throw new CommandRejectedException($"{command:D} is not a command of an index in this version"),
        };
        if (isDone)
            _writer.NoteChange(IndexKeys.BuildTopic);
        _writer.End();
        answer.Bool(isDone);
    }

    private bool Declare(IndexState? known, IndexDefinition definition, long code, long epoch)
    {
        if (known?.Epoch >= epoch)
            return false;
        if (known is not null)
            RemoveRows(known);
        var hasIds = HasIds(context.State, definition.IdPrefix);
        _writer.Catalog.LastNumber++;
        _writer.Catalog.All.Add(new IndexState(definition)
        {
            Number = _writer.Catalog.LastNumber,
            Generation = context.Index,
            Code = code,
            Epoch = epoch,
            Duplicates = definition.UsesClaims ? known?.Duplicates ?? 0 : 0,      // the claims stay
            Cursor = hasIds ? [] : null,
            IsBuilt = !hasIds,
        });
        return true;
    }

    private bool Refresh(IndexState index, long code)
    {
        index.Generation = context.Index;
        index.Code = code;
        index.HasOtherCode = false;
        index.Cursor = [];
        index.Walked = 0;
        return true;
    }

    private bool Build(IndexState index, ref ByteReader reader)
    {
        if (reader.Int64() != index.Generation)
            return false;
        for (var left = reader.Int32(); left > 0; left--)
            Store(index, new BuiltRows(reader.Block().ToArray(), reader.Int64(), RowSet.Decode(reader.Block())));
        if (reader.Remaining == 0)
            return true;

        var step = new WalkStep(reader.Block().ToArray(), reader.Block() is { IsEmpty: false } to ? to.ToArray() : null, reader.Int32());
        if (index.Cursor?.SequenceEqual(step.From) is not true)
            return false;
        index.Cursor = step.To;
        index.Walked += step.Ids;
        index.IsBuilt |= step.To is null;
        return true;
    }

    // A commit without events, or a fence, raises the version and leaves no rows. So the entity must come again.
    private void Store(IndexState index, BuiltRows built)
    {
        var list = new RowList(EntitySpace.Of(context, built.PersistenceId), _writer.Catalog);
        var listed = list.Find(index);
        var isUnchanged = EntityHead.In(list.Space).Version == built.Version;
        var hasClaims = !index.Definition.UsesClaims || Claims.AreEnough(index, built.Set, listed);
        if (isUnchanged && hasClaims)
            _writer.Store(index, list, built.Set);
        else if (listed is null || (listed.State is RowsState.Current && listed.Code != built.Set.Code))
            _writer.Mark(index, list, RowsState.Stale);
        list.Save();
    }

    private bool LeaveOut(IndexState index, ReadOnlySpan<byte> id)
    {
        var list = new RowList(EntitySpace.Of(context, id), _writer.Catalog);
        if (list.Find(index)?.State is not (RowsState.Failed or RowsState.LeftOut))
            return false;
        _writer.Replace(index, list, rows: []);
        _writer.Mark(index, list, RowsState.LeftOut);
        list.Save();
        return true;
    }

    private bool Drop(IndexState index)
    {
        RemoveRows(index);
        DeleteAll(IndexKeys.Claims(index.Definition.Id));
        DeleteAll(IndexKeys.Reviews(index.Definition.Id));
        return true;
    }

    // The lists of the entities lose the number at their next write.
    private void RemoveRows(IndexState index)
    {
        _writer.Catalog.All.Remove(index);
        DeleteAll(IndexKeys.Entries(index.Number));
        DeleteAll(IndexKeys.Totals(index.Number));
        DeleteAll(IndexKeys.Marks(index.Number));
    }

    private void DeleteAll(byte[] prefix) => context.State.DeleteRange(prefix, IndexKeys.End(prefix));
}
