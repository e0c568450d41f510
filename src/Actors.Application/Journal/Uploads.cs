using Actors.Replication;
using Actors.Wire;

namespace Actors.Persistence;

/// <summary>The parts of content that is too large for one entry of the log. Nobody sees them until a last command refers to them.</summary>
internal static class Uploads
{
    /// <summary>The bytes of a part.</summary>
    public const int PartBytes = 60 << 10;

    /// <summary>The refusal to read a part that is gone. Clients know it by this text.</summary>
    public static readonly StoredRefusal Deleted = new("it was deleted meanwhile", TextPosition.End);

    /// <summary>The log time after which parts without a last command are removed.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromHours(1);

    /// <summary>Stores a part. Returns the number of the upload, which the first part begins.</summary>
    public static long Add(ApplyContext context, long upload, int part, ReadOnlySpan<byte> bytes)
    {
        if (upload == 0)
        {
            RemoveForgotten(context);
            upload = context.Index;
            if (context.State.Get(JournalKeys.NoUpload) is not null)
                context.State.Delete(JournalKeys.NoUpload);
        }
        else if (context.State.Get(JournalKeys.Upload(upload)) is null)
            throw new CommandRejectedException($"the parts sent before were removed, because none had come for {Patience.TotalHours} h");
        Open(context, upload, part + 1);
        context.State.Put(JournalKeys.Part(upload, part), bytes.ToArray());
        return upload;
    }

    /// <summary>Notes that a stored record refers to the parts. They stay until <see cref="Remove"/>.</summary>
    public static void Keep(IStateSpace state, in Content content)
    {
        if (content.Upload == 0)
            return;
        if (state.Get(JournalKeys.Upload(content.Upload)) is not { } open || ReadOpen(open).Parts != content.Parts)
            throw new CommandRejectedException($"not all of the {content.Parts} parts are stored");
        state.Delete(JournalKeys.Upload(content.Upload));
    }

    public static void Remove(IStateSpace state, in Content content)
    {
        for (var part = 0; part < content.Parts; part++)
            state.Delete(JournalKeys.Part(content.Upload, part));
    }

    /// <summary>Joins the parts and removes them.</summary>
    public static byte[] Take(IStateSpace state, in Content content)
    {
        Keep(state, content);
        var whole = Read(state, content);
        Remove(state, content);
        return whole.ToArray();
    }

    /// <summary>The bytes of a content, also without parts. It changes nothing.</summary>
    public static ReadOnlyMemory<byte> Read(IStateReader state, in Content content)
    {
        if (content.Upload == 0)
            return content.Bytes;
        var whole = new ByteWriter(content.Parts * PartBytes);
        for (var part = 0; part < content.Parts; part++)
            whole.Raw(state.Get(JournalKeys.Part(content.Upload, part)) ?? throw new CommandRejectedException(Deleted.Text));
        return whole.Memory;
    }

    /// <summary>Takes a <see cref="Keep"/> back. The same command must keep or drop the upload again.</summary>
    public static void Reopen(ApplyContext context, in Content content)
    {
        if (content.Upload != 0)
            Open(context, content.Upload, content.Parts);
    }

    /// <summary>Removes the parts of an upload that no record will refer to.</summary>
    public static void Drop(IStateSpace state, long upload)
    {
        if (upload == 0 || state.Get(JournalKeys.Upload(upload)) is not { } open)
            return;
        Remove(state, new Content(upload, ReadOpen(open).Parts, default));
        state.Delete(JournalKeys.Upload(upload));
    }

    /// <summary>Removes the oldest open upload, if its client has given it up. Returns true when it did.</summary>
    public static bool RemoveForgotten(ApplyContext context)
    {
        if (context.State.Get(JournalKeys.NoUpload) is not null)
            return false;

        // Each finished upload has left a removed row, which the scan need not pass again.
        var (state, remembers) = (context.State, context.State.Level >= JournalMachine.SecondLevel);
        var from = remembers ? state.Get(JournalKeys.OldestUpload) : null;
        var (key, open) = state.Scan(from ?? JournalKeys.Upload(0), JournalKeys.Upload(long.MaxValue)).FirstOrDefault();
        if (remembers)
            state.Put(JournalKeys.OldestUpload, key ?? JournalKeys.Upload(context.Index));
        if (key is null && state.Level >= JournalMachine.ThirdLevel)
            state.Put(JournalKeys.NoUpload, []);
        if (key is null || context.Timestamp - ReadOpen(open).Time <= Patience)
            return false;
        Drop(state, JournalKeys.NumberOf(key));
        return true;
    }

    private static void Open(ApplyContext context, long upload, int parts)
    {
        var open = new ByteWriter(12);
        open.Int64(context.Timestamp.ToUnixTimeMilliseconds());
        open.Int32(parts);
        context.State.Put(JournalKeys.Upload(upload), open.ToArray());
    }

    private static (DateTimeOffset Time, int Parts) ReadOpen(byte[] open)
    {
        var reader = new ByteReader(open);
        return (DateTimeOffset.FromUnixTimeMilliseconds(reader.Int64()), reader.Int32());
    }
}
