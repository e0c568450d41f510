using Actors.Typed;

namespace Actors.Benchmarks.Once;

internal sealed record ChangePurchase(int Number, int Lines, bool IsImmutable = false);

internal sealed record PurchaseLine(string Article, int Quantity, decimal Price);

internal sealed record Purchase<TLines>(string Customer, int Version, TLines Lines);

/// <summary>Each command reads an order, and stores it with its next version.</summary>
internal sealed class Purchases(bool once) : StateMachine<ChangePurchase, int>
{
    protected override bool RunsOnce => once;

    protected override int Apply(ChangePurchase command) =>
        command.IsImmutable ? Change<IReadOnlyList<PurchaseLine>>(command, LinesOf) : Change(command, LinesOf);

    private static List<PurchaseLine> LinesOf(int count) =>
        [.. Enumerable.Range(0, count).Select(line => new PurchaseLine($"article-{line}", 2, 9.95m))];

    private int Change<TLines>(ChangePurchase command, Func<int, TLines> linesOf)
    {
        var purchases = Dictionary<int, Purchase<TLines>>($"of {command.Lines} lines");
        var purchase = purchases.GetValueOrDefault(command.Number) ?? new("customer", 0, linesOf(command.Lines));
        purchases[command.Number] = purchase with { Version = purchase.Version + 1 };
        return purchase.Version;
    }
}
