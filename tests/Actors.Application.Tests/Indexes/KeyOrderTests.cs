using System.Linq.Expressions;
using Actors.Hosting;
using Actors.Indexes;
using CsCheck;

namespace Actors.Application.Tests.Indexes;

/// <summary>The bytes of a key, and the ranges of <c>Where</c>, agree with the comparisons of C#.</summary>
public sealed class KeyOrderTests
{
    [Fact]
    public void Numbers_keep_their_order()
    {
        Require(Gen.Long);
        Require(Gen.ULong);
        Require(Gen.Short);
        Require(Gen.Decimal);
        Require(Gen.OneOf(Gen.Double[-1e300, 1e300], AnyOf(0.0, -0.0, double.Epsilon, -double.Epsilon)));
        Require(Gen.Float[-9, 9]);
    }

    [Fact]
    public void Times_and_ids_keep_their_order()
    {
        Require(Gen.DateTimeOffset);
        Require(Gen.DateTime.Select(time => DateTime.SpecifyKind(time, DateTimeKind.Utc)));
        Require(Gen.DateOnly);
        Require(Gen.TimeOnly);
        Require(Gen.TimeSpan);
        Require(Gen.Guid);
    }

    [Fact]
    public void The_compiler_s_casts_of_enums_and_small_numbers_choose_the_right_rows()
    {
        var day = DayOfWeek.Monday;
        long few = 3;
        Expression<Func<Mixed, bool>>[] conditions =
        [
            row => row.IsOpen, row => !row.IsOpen && row.Day == day, row => row.IsOpen && row.Day > DayOfWeek.Monday,
            row => row.IsOpen && row.Day == day && row.Seats < few, row => row.IsOpen && row.Day == day && row.Seats != null,
            row => row.IsOpen && row.Day == day && row.Seats == null, row => row.IsOpen && row.Day == day && row.Seats == few + 300,
            row => row.IsOpen && row.Day == day && row.Day == DayOfWeek.Friday,
            row => row.IsOpen && row.Day == day && row.Seats.HasValue && row.Seats.Value > 7,
        ];
        var rows =
            Gen.Select(Gen.Bool, Gen.Enum<DayOfWeek>(), Gen.Byte[0, 50].Nullable(), (open, each, seats) => new Mixed(open, each, seats));

        Gen.Select(AnyOf(conditions), rows)
            .Sample((condition, row) => Assert.Equal(condition.Compile(preferInterpretation: true)(row), Chooses(condition, row)));
    }

    [Fact]
    public void A_local_time_has_the_key_of_its_instant() => Gen.Int[0, 400 * 24].Sample(hours =>
    {
        var instant = new DateTime(2027, 1, 1, 0, 0, 0, DateTimeKind.Utc).AddHours(hours);
        Assert.True(Chooses(row => row.Value == instant, new Rising<DateTime>(instant.ToLocalTime())));
    });

    [Fact]
    public void Texts_have_ranges() => Gen.String[Gen.Char["ab é"], 0, 3].Array[3].Sample(texts =>
    {
        Expression<Func<ByTag, bool>> condition =
            row => string.CompareOrdinal(row.Tag, texts[0]) >= 0 && string.CompareOrdinal(texts[1], row.Tag) > 0;
        var value = new ByTag(texts[2], City: "");
        Assert.Equal(condition.Compile(preferInterpretation: true)(value), Chooses(condition, value));
    });

    private static Gen<T> AnyOf<T>(params T[] values) => Gen.Int[0, values.Length - 1].Select(at => values[at]);

    private static void Require<T>(Gen<T> values) where T : struct
    {
        ExpressionType[] comparisons =
            [ExpressionType.Equal, ExpressionType.LessThan, ExpressionType.LessThanOrEqual,
                ExpressionType.GreaterThan, ExpressionType.GreaterThanOrEqual];
        Gen.Select(values.Nullable(), values.Nullable(), Gen.Bool, AnyOf(comparisons)).Sample((value, other, isSame, comparison) =>
        {
            RequireFor(new Rising<T>(value), isSame ? value : other, comparison);
            RequireFor(new Falling<T>(value), isSame ? value : other, comparison);
        });

        static void RequireFor<TRow>(TRow row, T? other, ExpressionType comparison)
        {
            var parameter = Expression.Parameter(typeof(TRow));
            var body = Expression.MakeBinary(comparison, Expression.Property(parameter, "Value"), Expression.Constant(other, typeof(T?)));
            var condition = Expression.Lambda<Func<TRow, bool>>(body, parameter);
            Assert.Equal(condition.Compile(preferInterpretation: true)(row), Chooses(condition, row));
        }
    }

    private static bool Chooses<TRow>(Expression<Func<TRow, bool>> condition, TRow row)
    {
        var layout = IndexLayout.Of(typeof(TRow));
        var filter = new KeyFilter(layout, [.. WhereParser.Parse(layout, condition)]);
        byte[] position = [.. Codec<TRow>.Instance.Encode([row])[0].Key, .. "id"u8];
        return position.SequenceCompareTo(filter.From) >= 0 && position.SequenceCompareTo(filter.To) < 0;
    }

    private static class Codec<TRow>
    {
        public static readonly RowCodec<TRow> Instance = new(new NamedTypeOptions());
    }

    internal sealed record Rising<T>([IndexKey] T? Value) where T : struct;

    internal sealed record Falling<T>([IndexKey(Descending = true)] T? Value) where T : struct;

    internal sealed record Mixed([IndexKey] bool IsOpen, [IndexKey(Descending = true)] DayOfWeek Day, [IndexKey] byte? Seats);
}
