using System.Text;
using Actors.Wire;

namespace Actors.Persistence.EntityStore;

/// <summary>The answer to a <see cref="ParcelMark"/>. Sessions store it, so the numbers stay.</summary>
internal enum MarkResult : byte
{
    Stored = 1,

    /// <summary>The parcel has <see cref="ParcelMarks.Limit"/> marks of other processes, and is parked now.</summary>
    Parked = 2,

    /// <summary>The parcel has left the inbox, or waits for an operator.</summary>
    NotWaiting = 3,
}

/// <summary>The command by which a process says that it is about to run the handler of a parcel, or that it has survived it.</summary>
/// <param name="Number">The number of the parcel in the inbox.</param>
/// <param name="Process">Differs at each start of a node.</param>
internal sealed record ParcelMark(string PersistenceId, long Number, long Process)
{
    private enum Field
    {
        PersistenceId = 1,
        Number = 2,
        Process = 3,
        HasSurvived = 4,
    }

    /// <summary>True removes all marks of the parcel.</summary>
    public bool HasSurvived { get; init; }

    public byte[] Key => Encoding.UTF8.GetBytes(PersistenceId);

    /// <exception cref="MalformedException">A field is damaged or unknown.</exception>
    public static ParcelMark Decode(ReadOnlyMemory<byte> bytes)
    {
        var mark = new ParcelMark(PersistenceId: "", Number: 0, Process: 0);
        for (var field = new FieldReader(bytes); field.Next();)
        {
            mark = (Field)field.Number switch
            {
                Field.PersistenceId => mark with { PersistenceId = field.Text() },
                Field.Number => mark with { Number = field.Int64() },
                Field.Process => mark with { Process = field.Int64() },
                Field.HasSurvived => mark with { HasSurvived = field.Bool() },
                _ => throw new MalformedException($"the mark of a parcel has the unknown field {field.Number}"),
            };
        }

        return mark;
    }

    public byte[] Encode() => FieldWriter.Encode(fields =>
    {
        fields.Text((int)Field.PersistenceId, PersistenceId);
        fields.Int64((int)Field.Number, Number);
        fields.Int64((int)Field.Process, Process);
        fields.Bool((int)Field.HasSurvived, HasSurvived);
    });
}
