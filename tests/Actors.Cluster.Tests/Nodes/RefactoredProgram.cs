using System.Text.Json.Serialization;
using Actors.Typed;
using Microsoft.AspNetCore.Builder;

namespace Actors.Cluster.Tests;

internal enum Refactoring { None, NewMember, RenamedMember, ChangedKind, InsertedEnumValue, ChangedKey, FrontEnd, RenamedFrontEnd }

/// <summary>A shop in which each payment adds its cents to an entity. Its releases differ in one type each.</summary>
internal static class RefactoredProgram
{
    public const int Cents = 250;

    private enum Way { In, Out }

    private enum WayWithFee { In, Fee, Out }

    private interface IAmount<out TSelf>
    {
        long Amount { get; }

        static abstract TSelf Of(long cents);
    }

    [Name("tabs")]
    private interface ITab;

    public static Task RunAsync(Refactoring release, string[] arguments) => release switch
    {
        Refactoring.NewMember => RunNodeAsync<PaidWithNote, Key>(arguments),
        Refactoring.RenamedMember => RunNodeAsync<RenamedPaid, Key>(arguments),
        Refactoring.ChangedKind => RunNodeAsync<PaidAsText, Key>(arguments),
        Refactoring.InsertedEnumValue => RunNodeAsync<PaidWithFee, Key>(arguments),
        Refactoring.ChangedKey => RunNodeAsync<Paid, ReorderedKey>(arguments),
        Refactoring.FrontEnd => RunAsync<Pay<Way>>(arguments, (builder, declare) => builder.AddActorsClient("shop", declare)),
        Refactoring.RenamedFrontEnd =>
            RunAsync<RenamedPay<Way>>(arguments, (builder, declare) => builder.AddActorsClient("shop", declare)),
        _ => RunNodeAsync<Paid, Key>(arguments),
    };

    private static Task RunNodeAsync<TPaid, TKey>(string[] arguments) where TPaid : IAmount<TPaid> where TKey : notnull =>
        RunAsync<Pay<Way>>(arguments, (builder, declare) => builder.AddActors("shop", shop => declare(
            shop.AddEntity<Tab<TPaid>>("tabs").AddGroup<Prices<TKey>>("prices").ConfigureAkka(akka => akka.WithNamesOf<TPaid>()))));

    private static Task RunAsync<TPay>(string[] arguments, Action<WebApplicationBuilder, Action<ActorsBuilder>> add)
        where TPay : IAmount<TPay>, IRequest<long>
    {
        var builder = WebApplication.CreateBuilder([.. arguments, "--Logging:LogLevel:Microsoft=Warning"]);
        add(builder, shop => shop.ConfigureAkka(akka => akka.WithNamesOf<TPay>()));
        var app = builder.Build();
        app.MapPost("/tabs/{id}", (string id, Entities<ITab> tabs) => tabs[id].Ask(TPay.Of(Cents)));
        return app.RunAsync();
    }

    // A start demands a name for each request in the assembly, unless it is generic. But each release names only one of these.
    [JsonDerivedType(typeof(Pay<Way>), "tab-pay")]
    private sealed record Pay<T>(long Amount) : IRequest<long>, IAmount<Pay<T>>
    {
        public static Pay<T> Of(long cents) => new(cents);
    }

    [JsonDerivedType(typeof(RenamedPay<Way>), "tab-pay")]
    private sealed record RenamedPay<T>([property: JsonPropertyName("Sum")] long Amount) : IRequest<long>, IAmount<RenamedPay<T>>
    {
        public static RenamedPay<T> Of(long cents) => new(cents);
    }

    [JsonDerivedType(typeof(Paid), "tab-paid")]
    private sealed record Paid(long Amount, Way Way) : IAmount<Paid>
    {
        public static Paid Of(long cents) => new(cents, Way.Out);
    }

    [JsonDerivedType(typeof(PaidWithNote), "tab-paid")]
    private sealed record PaidWithNote(long Amount, Way Way, string Note = "") : IAmount<PaidWithNote>
    {
        public static PaidWithNote Of(long cents) => new(cents, Way.Out, "thanks");
    }

    [JsonDerivedType(typeof(RenamedPaid), "tab-paid")]
    private sealed record RenamedPaid([property: JsonPropertyName("Sum")] long Amount, Way Way) : IAmount<RenamedPaid>
    {
        public static RenamedPaid Of(long cents) => new(cents, Way.Out);
    }

    [JsonDerivedType(typeof(PaidAsText), "tab-paid")]
    private sealed record PaidAsText(long Amount, string Way) : IAmount<PaidAsText>
    {
        public static PaidAsText Of(long cents) => new(cents, "out");
    }

    [JsonDerivedType(typeof(PaidWithFee), "tab-paid")]
    private sealed record PaidWithFee(long Amount, WayWithFee Way) : IAmount<PaidWithFee>
    {
        public static PaidWithFee Of(long cents) => new(cents, WayWithFee.Out);
    }

    [Name("tab-total")]
    private sealed record Total(long Cents);

    private sealed record Key(string Shop, int Number);

    private sealed record ReorderedKey(int Number, string Shop);

    [PersistenceId("tab-{id}")]
    private sealed class Tab<TPaid> : Entity<Total>, IHandles<Pay<Way>, long> where TPaid : IAmount<TPaid>
    {
        protected override Total Initial => new(0);

        public long Handle(Pay<Way> request)
        {
            Record(TPaid.Of(request.Amount));
            return State.Cents;
        }

        protected override Total Apply(Total state, object change) => new(state.Cents + ((TPaid)change).Amount);
    }

    private sealed class Prices<TKey> : StateMachine<int, int> where TKey : notnull
    {
        protected override int Apply(int command) => Dictionary<TKey, int>("prices").Count;
    }
}
