using Actors.Application.Tests.Contracts;
using Actors.EntityRuntime;
using Microsoft.CodeAnalysis;

namespace Actors.Application.Tests.CodeChecks;

[Gate]
public sealed class FingerprintTests
{
    private const string Shop = """
        /* types */
        [Name("old")] public record Old(long Euros);
        [Name("paid")] public record Paid(long Cents, Key Key = null);
        [Name("ask")] public record Ask(long Euros);
        [Name("ask-2")] public record NewAsk(long Cents);
        [Name("sum")]
        public class Sum { public long Cents { get; set; } = 11; public long Fees { get; set; } public HashSet<Key> Keys = []; }
        public class Key { public override bool Equals(object other) => other is Key; public override int GetHashCode() => 12; }
        public interface IFee { long Of(long cents); }
        public class Flat : IFee
        { readonly long _rate = 19; public long Of(long cents) => 13 + _rate + (long)Enum.Parse<Tier>("A"); }
        public enum Tier { A = 20 }
        public static class Rules
        {
            /* rules */
            public static readonly long Other = 31;
            public static readonly long[] Rates = [14, 2, 3, 4];
            public static IEnumerable<T> Each<T>(T value) { yield return value; if (value.Equals(15L)) yield return value; }
        }
        public class Wallet(IFee fee) : Entity<Sum>.WithEvents<Paid>, IHandles<NewAsk>
        {
            /* members */
            readonly long _limit = 32;
            readonly long _bonus = 16;
            public void Handle(NewAsk ask) => Record(new Paid(ask.Cents + _limit + Rules.Other + 33));
            protected override Sum Apply(Sum sum, Paid paid)
            {
                sum.Keys.Add(paid.Key);
                sum.Fees = fee.Of(paid.Cents) + Rules.Rates[0] + _bonus + "text".Length;
                sum.Cents += Rules.Each(paid.Cents).Select(Math.Abs).Select(x => new { x }).Sum(each => each.x + paid.Cents * 17);
                return sum;
            }
        }
        public static class Program
        {
            /* program */
            public static void Declare(ActorsBuilder shop) =>
                shop.Upgrade<Ask, NewAsk>(old => new(old.Euros * 34)).Upgrade<Old, Paid>(old => new(old.Euros * 18));
        }
        """;

    private const string Noise = """
        static object Noise(long a) => new[] { a }.Select(Math.Sign).Select(x => new { y = x + a, z = "noise" }).Select(x => x.y);
        static IEnumerable<int> More() { yield return new[] { 9, 8, 7, 6 }[0]; }
        """;

    private static readonly Lazy<long> First = new(() => FingerprintOf(Shop));

    [Theory]
    [InlineData("11", "99")]
    [InlineData("12", "99")]
    [InlineData("13", "99")]
    [InlineData("14", "99")]
    [InlineData("15", "99")]
    [InlineData("16", "99")]
    [InlineData("17", "99")]
    [InlineData("18", "99")]
    [InlineData("19", "99")]
    [InlineData("20", "99")]
    [InlineData("\"text\"", "\"txet\"")]
    [InlineData("sum.Fees =", "sum.Cents =")]
    [InlineData("Math.Abs", "long.Abs")]
    [InlineData("/* members */", "protected override Sum Initial => new() { Fees = 1 };")]
    public void A_change_of_the_code_that_makes_the_state_changes_the_fingerprint(string before, string after) =>
        Assert.NotEqual(First.Value, FingerprintOf(Shop.Replace(before, after)));

    [Fact]
    public void A_new_build_with_changes_elsewhere_keeps_the_fingerprint()
    {
        var changed = Shop.Replace("31", "99").Replace("32", "99").Replace("33", "99").Replace("34", "99")
            .Replace("/* types */", $"class Earlier {{ {Noise} }}")
            .Replace("/* rules */", Noise).Replace("/* members */", Noise).Replace("/* program */", Noise);

        Assert.Equal(First.Value, FingerprintOf(changed));
    }

    private static long FingerprintOf(string source)
    {
        var release = CompiledCode.Of(source, OptimizationLevel.Release);
        var app = new ActorsBuilder(isNewApplication: true);
        CompiledCode.DeclarationIn(release)(app);
        return EntityClass.Of(release.GetType("Wallet")!).FingerprintWith(app.Upgrades);
    }
}
