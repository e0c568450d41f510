using Actors.Edge.Settings;
using Actors.Replication;

namespace Actors.Edge.Control;

/// <summary>An edge asks for a portion of an origin's budget, and reports its use.</summary>
/// <param name="Held">The bytes that the edge still has for <paramref name="Day"/>.</param>
/// <param name="Needed">With fewer bytes the edge cannot continue.</param>
/// <param name="Wanted">The edge expects to use so many bytes soon.</param>
/// <param name="Edges">The number of edges that share the budget.</param>
/// <param name="Received">The bytes from the origin on <paramref name="Day"/> since the last report.</param>
/// <param name="Returned">Bytes of that day that the edge will not use.</param>
internal sealed record Draw(long Held, long Needed, long Wanted, int Edges, DateOnly Day, long Received, long Returned)
{
    public long HeldOn(DateOnly day) => day == Day ? Held : 0;
}

/// <param name="DayLeft">The time until the day ends, in log time.</param>
/// <param name="Share">The edge should hold about so many bytes.</param>
internal sealed record Grant(DateOnly Day, long Bytes, long Share, TimeSpan DayLeft);

/// <summary>The budget of one origin on one day (UTC), in bytes.</summary>
/// <param name="Granted">Given to edges.</param>
/// <param name="Sent">Received by edges, as far as they have reported it.</param>
internal sealed record BudgetAccount(string Origin, DateOnly Day, long Budget, long Granted, long Sent);

/// <summary>The control group's part of budgets. It gives out portions. Only its edge can give a portion back.</summary>
internal static class BudgetLedger
{
    public static void SetLimits(IStateSpace state, DistributionRecord distribution)
    {
        if (Distribution.Smallest(distribution.Editions().SelectMany(edition => edition.Budgets)) is { Count: > 0 } budgets)
            state.Write($"budgets/{distribution.Id}", budgets);
        else
            state.Remove($"budgets/{distribution.Id}");
    }

    public static List<BudgetAccount> Accounts(IStateReader state) => [..
        from budget in Distribution.Smallest(state.ReadAll<Dictionary<string, long>>("budgets/").SelectMany(budgets => budgets))
        orderby budget.Key
        select (state.Read<BudgetAccount>($"account/{budget.Key}") ?? new BudgetAccount(budget.Key, default, 0, 0, 0)) with { Budget = budget.Value }];

    /// <summary>Portions shrink with the rest of the budget, so that idle edges hold little of it.</summary>
    public static Grant Grant(ApplyContext context, string origin, Draw draw)
    {
        var now = context.Timestamp.UtcDateTime;
        var (today, dayLeft) = (DateOnly.FromDateTime(now), now.Date.AddDays(1) - now);
        if (Accounts(context.State).Find(account => account.Origin == origin) is not { } account)
            return new Grant(today, draw.Needed, draw.Needed, dayLeft);      // the budget was removed, and the edge does not know it yet
        if (account.Day != today)
            account = account with { Day = today, Granted = 0, Sent = 0 };
        if (draw.Day == today)
            account = account with { Granted = account.Granted - draw.Returned, Sent = account.Sent + draw.Received };
        var left = account.Budget - account.Granted;
        var share = Math.Max(draw.Needed, Math.Min(draw.Wanted, left / (4 * draw.Edges)));
        var missing = share - draw.HeldOn(today);
        var bytes = missing > 0 && missing <= left ? missing : 0;
        context.State.Write($"account/{origin}", account with { Granted = account.Granted + bytes });
        return new Grant(today, bytes, share, dayLeft);
    }
}
