using Actors;

namespace AppNamespace;

/// <summary>A row of an index: a cart holds this item. It is stored with the cart's events, so a query never lags.</summary>
[Name("carts-by-item")]
public sealed record Demand([IndexKey(Totals = true)] string Item);     // with Totals, a count is one read
