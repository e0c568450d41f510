using Actors.Typed;

namespace Actors.Benchmarks.Once;

internal sealed record ChangePurchase(int Number, int Lines);

internal sealed record PurchaseLine(string Article, int Quantity, decimal Price);

internal sealed record Purchase(string Customer, int Version, List<PurchaseLine> Lines);

/// <summary>Each command reads an order, and stores it with its next version.</summary>
internal sealed class Purchases(bool once) : StateMachine<ChangePurchase, int>
{
    protected override bool RunsOnce => once;

    protected override int Apply(ChangePurchase command)
    {
        var purchases = Dictionary<int, Purchase>($"of {command.Lines} lines");
        var purchase = purchases.GetValueOrDefault(command.Number)
            ?? new("customer", 0, [.. Enumerable.Range(0, command.Lines).Select(line => new PurchaseLine($"article-{line}", 2, 9.95m))]);
        purchases[command.Number] = purchase with { Version = purchase.Version + 1 };
        return purchase.Version;
    }
}
