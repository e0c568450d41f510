using Actors.Replication;
using Actors.Typed.Messaging;
using Actors.Wire;

namespace Actors.Persistence.EntityStore;

/// <summary>Keeps the processes that have begun the handler of a parcel, and have not come back. Each counts as one death.</summary>
internal static class ParcelMarks
{
    public const int Limit = 3;

    /// <summary>The row has this field once for each process.</summary>
    private const int ProcessField = 1;

    /// <summary>Rows and replies have this text, so it changes only with a level.</summary>
    public static string Trouble => $"{Limit} processes have died in its handler";

    public static MarkResult Apply(ParcelMark mark, ApplyContext context)
    {
        var space = EntitySpace.Of(context, mark.Key);
        var parcel = Inbox.KeyOf(mark.Number);
        if (WaitingRow.In(space, parcel) is not { } row)
            return MarkResult.NotWaiting;
        if (mark.HasSurvived)
        {
            Remove(space, parcel);
            return MarkResult.Stored;
        }

        if (row.List is not BacklogList.Messages)
            return MarkResult.NotWaiting;
        var processes = Read(space, parcel);
        InvariantViolation.Require(processes.Count <= Limit, $"parcel {mark.Number} has run in {processes.Count} processes that have died");
        if (processes.Contains(mark.Process))
            return MarkResult.Stored;
        if (processes.Count == Limit)
        {
            // The parcel keeps its place, its time and its number. The tokens of its handler's asks derive from the last two.
            space.Put(parcel, (row with { List = BacklogList.Parked, Trouble = Trouble }).Encode());
            Remove(space, parcel);
            return MarkResult.Parked;
        }

        processes.Add(mark.Process);
        space.Put(KeyOf(parcel), FieldWriter.Encode(fields => processes.ForEach(process => fields.Int64(ProcessField, process))));
        return MarkResult.Stored;
    }

    /// <param name="parcel">Its key in the inbox.</param>
    public static void Remove(EntitySpace space, byte[] parcel)
    {
        if (space.Level >= JournalMachine.NinthLevel && space.Get(KeyOf(parcel)) is not null)
            space.Delete(KeyOf(parcel));
    }

    private static byte[] KeyOf(byte[] parcel) => EntitySpace.Key(EntityRow.Marks, parcel.AsSpan(1));

    private static List<long> Read(EntitySpace space, byte[] parcel)
    {
        List<long> processes = [];
        for (var field = new FieldReader(space.Get(KeyOf(parcel))); field.Next();)
        {
            if (field.Number == ProcessField)
                processes.Add(field.Int64());
        }

        return processes;
    }
}
