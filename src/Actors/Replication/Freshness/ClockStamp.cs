using Actors.Wire;

namespace Actors.Replication;

/// <summary>A time by the clock of one run of a replica. The default is no time.</summary>
internal readonly record struct ClockStamp(long Run, TimeSpan Time)
{
    public bool IsNone => Run == 0;
}

/// <summary>Travels with entries and acknowledgements, for the age of stale reads.</summary>
/// <param name="Sent">When the message was made, by the sender's clock.</param>
/// <param name="Confirmed">The time for which the sender vouches, by the receiver's clock.</param>
internal readonly record struct FreshnessStamps(ClockStamp Sent, ClockStamp Confirmed)
{
    /// <summary>Reads the rest of a message.</summary>
    public static FreshnessStamps Read(ReadOnlyMemory<byte> fields)
    {
        ClockStamp sent = default, confirmed = default;
        for (var field = new FieldReader(fields); field.Next();)
        {
            switch (field.Number)
            {
                case 1: sent = sent with { Run = field.Int64() }; break;
                case 2: sent = sent with { Time = TimeOf(field.Int64()) }; break;
                case 3: confirmed = confirmed with { Run = field.Int64() }; break;
                case 4: confirmed = confirmed with { Time = TimeOf(field.Int64()) }; break;
            }
        }

        return new FreshnessStamps(sent, confirmed);
    }

    public void Write(FieldWriter fields)
    {
        fields.Int64(1, Sent.Run);
        fields.Int64(2, Sent.Time.Ticks);
        fields.Int64(3, Confirmed.Run);
        fields.Int64(4, Confirmed.Time.Ticks);
    }

    private static TimeSpan TimeOf(long ticks) =>
        ticks is >= long.MinValue / 4 and <= long.MaxValue / 4 ? new(ticks) : throw new MalformedException($"a clock shows {ticks} ticks");
}
