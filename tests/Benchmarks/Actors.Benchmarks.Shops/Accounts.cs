namespace Actors.Benchmarks.Shops;

/// <summary>One node of a system that moves a cent between two accounts, in a transaction.</summary>
internal interface IAccounts
{
    /// <param name="readsPrice">True takes the amount from the one price list.</param>
    Task TransferAsync(string from, string to, bool readsPrice);

    Task<long> BalanceAsync(string id);
}

internal static class AccountRoutes
{
    public static void MapAccounts(this WebApplication app)
    {
        app.MapPut("/transfers/{from}/{to}/{readsPrice}", (string from, string to, bool readsPrice, IAccounts accounts) =>
            accounts.TransferAsync(from, to, readsPrice));
        app.MapGet("/accounts/{id}", (string id, IAccounts accounts) => accounts.BalanceAsync(id));
    }
}
