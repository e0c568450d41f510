using Actors.Typed;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Cluster.Tests;

/// <summary>The releases of <see cref="Till"/>. All have the same level.</summary>
internal enum TillRelease
{
    RunsEverywhere,
    RunsOnce,

    /// <summary>Runs once, with a lower price and a random voucher.</summary>
    Discount,
}

internal sealed record Receipt(long Number, int Price, long Total, Guid Voucher);

internal sealed record AllReceipts : IQuery<Receipt[]>;

internal sealed class Till(TillRelease release) : StateMachine<int, Receipt>, IAnswers<AllReceipts, Receipt[]>
{
    protected override bool RunsOnce => release is not TillRelease.RunsEverywhere;

    private StateDictionary<long, Receipt> Receipts => Dictionary<long, Receipt>("receipts");

    public static int PriceIn(TillRelease release) => release is TillRelease.Discount ? 9 : 10;

    public Receipt[] Answer(AllReceipts query) => [.. Receipts.Values.OrderBy(receipt => receipt.Number)];

    protected override Receipt Apply(int command)
    {
        var price = command * PriceIn(release);
        var receipt = new Receipt(Counter("sales").Add(1), price, Counter("total").Add(price), NewVoucher());
        Receipts[receipt.Number] = receipt;
        return receipt;
    }

    /// <summary>Only a release that runs once makes a random one.</summary>
    [TrustedCode]
    private Guid NewVoucher() => release is TillRelease.Discount ? Guid.NewGuid() : Guid.Empty;
}

/// <summary>A web application with one till in the group <c>main</c>, and all others in the keyspace <c>branches</c>.</summary>
internal static class TillProgram
{
    public static async Task RunAsync(TillRelease release, string[] arguments)
    {
        await using var app = WebProgram.Build(arguments, options =>
        {
            options.AddGroup<Till, int, Receipt>("main", () => new Till(release));
            options.AddKeyspace<Till, int, Receipt>("branches", () => new Till(release), keyspace => keyspace with { Shards = 2 });
        });
        app.MapPost("/tills/{name}", (string name) => TillOf(name).SubmitAsync(1));
        app.MapGet("/tills/{name}", (string name) => TillOf(name).QueryAsync(new AllReceipts()));
        await app.RunAsync();

        TypedGroup<int, Receipt> TillOf(string name) => name == "main"
            ? app.Services.GetRequiredService<TypedGroup<int, Receipt>>()
            : app.Services.GetRequiredService<TypedKeyspace<int, Receipt>>().Of(name);
    }
}
