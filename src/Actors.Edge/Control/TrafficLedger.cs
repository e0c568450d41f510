using Actors.Edge.Settings;
using Actors.Replication;

namespace Actors.Edge.Control;

/// <summary>What the viewers of one edge have got since its last batch. The edge repeats a batch until the group answers.</summary>
/// <param name="Run">Differs for each start of the edge.</param>
/// <param name="Number">Grows within a run.</param>
/// <param name="Bytes">By distribution.</param>
internal sealed record TrafficBatch(long Run, long Number, IReadOnlyDictionary<string, long> Bytes);

/// <summary>The bytes that the viewers of a distribution have got on a day (UTC), in its month, and in the month before.</summary>
internal sealed record TrafficAccount(string Distribution, DateOnly Day, long OnDay, long InMonth, long InMonthBefore)
{
    /// <summary>The account as it stands on a later day.</summary>
    public TrafficAccount On(DateOnly day) => day <= Day ? this : (((day.Year - Day.Year) * 12) + day.Month - Day.Month) switch
    {
        0 => this with { Day = day, OnDay = 0 },
        1 => new(Distribution, day, 0, 0, InMonth),
        _ => new(Distribution, day, 0, 0, 0),
    };

    /// <param name="period">One of <see cref="TrafficAlarm.Periods"/>.</param>
    public long In(string period) => period == TrafficAlarm.Day ? OnDay : InMonth;
}

/// <summary>The control group's sums of the bytes that viewers have got.</summary>
internal static class TrafficLedger
{
    /// <summary>The level of <see cref="ControlMachine"/> that has these sums.</summary>
    public const byte Level = 4;

    /// <summary>From this level on, an account is removed when all its sums are back at zero.</summary>
    public const byte ExpiryLevel = 5;

    /// <summary>The accounts of so many distributions fit into the reply to a command.</summary>
    public const int BatchSize = 50;

    public const int PageSize = 250;

    private const string Accounts = "traffic/";
    private const string SweptMonth = "traffic-swept";

    /// <returns>The accounts of the batch's distributions.</returns>
    public static List<TrafficAccount> Add(ApplyContext context, string edge, TrafficBatch batch)
    {
        var (state, today) = (context.State, DateOnly.FromDateTime(context.Timestamp.UtcDateTime));
        if (state.Level >= ExpiryLevel)
            RemoveExpired(state, today);
        var isRepeat = state.Read<TrafficBatch>($"sender/{edge}") is { } last && last.Run == batch.Run && last.Number >= batch.Number;
        if (!isRepeat)
            state.Write($"sender/{edge}", batch with { Bytes = new Dictionary<string, long>() });
        List<TrafficAccount> accounts = [];
        foreach (var (id, bytes) in batch.Bytes)
        {
            var account = state.Read<TrafficAccount>(Accounts + id)?.On(today) ?? new TrafficAccount(id, today, 0, 0, 0);
            accounts.Add(isRepeat ? account : account with { OnDay = account.OnDay + bytes, InMonth = account.InMonth + bytes });
            state.Write(Accounts + id, accounts[^1]);
        }

        return accounts;
    }

    /// <param name="after">The id before the first one of the page.</param>
    public static List<TrafficAccount> Page(IStateReader state, string after) =>
        [.. state.From(Accounts, $"{Accounts}{after}\0").Take(PageSize).Select(bytes => Json.Read<TrafficAccount>(bytes))];

    /// <summary>Once in each month. A deleted distribution keeps its sums for as long as any other one.</summary>
    private static void RemoveExpired(IStateSpace state, DateOnly today)
    {
        var month = new DateOnly(today.Year, today.Month, 1);
        if (state.Read<DateOnly>(SweptMonth) >= month)
            return;
        state.Write(SweptMonth, month);
        foreach (var account in state.ReadAll<TrafficAccount>(Accounts).Where(account => account.Day < month.AddMonths(-1)).ToList())
            state.Remove(Accounts + account.Distribution);
    }
}
