using System.Linq.Expressions;
using System.Reflection;
using System.Text.RegularExpressions;

namespace Actors.Indexes;

/// <summary>Turns the lambda of <c>Where</c> into conditions on the parts of a key. It refuses all that would need a scan.</summary>
internal sealed partial class WhereParser(IndexLayout layout, ParameterExpression row) : ExpressionVisitor
{
    private static readonly MethodInfo CompareOrdinal = new Func<string, string, int>(string.CompareOrdinal).Method;

    private readonly List<KeyBounds> _conditions = [];
    private bool _hasMetRow;

    /// <exception cref="NotSupportedException">The index cannot answer the lambda.</exception>
    /// <exception cref="ArgumentException">No key can have one of its values.</exception>
    public static List<KeyBounds> Parse(IndexLayout layout, LambdaExpression where)
    {
        var parser = new WhereParser(layout, where.Parameters[0]);
        parser.Add(where.Body);
        return parser._conditions;
    }

    protected override Expression VisitParameter(ParameterExpression node)
    {
        _hasMetRow |= node == row;
        return node;
    }

    private static ExpressionType Mirrored(ExpressionType comparison) => comparison switch
    {
        ExpressionType.LessThan => ExpressionType.GreaterThan,
        ExpressionType.LessThanOrEqual => ExpressionType.GreaterThanOrEqual,
        ExpressionType.GreaterThan => ExpressionType.LessThan,
        ExpressionType.GreaterThanOrEqual => ExpressionType.LessThanOrEqual,
        _ => comparison,
    };

    /// <summary>True for what the compiler adds around an enum, a small number or a nullable value.</summary>
    private static bool KeepsOrder(UnaryExpression cast)
    {
        var from = Nullable.GetUnderlyingType(cast.Operand.Type) ?? cast.Operand.Type;
        var to = Nullable.GetUnderlyingType(cast.Type) ?? cast.Type;
        return (Type.GetTypeCode(from), Type.GetTypeCode(to)) switch
        {
            (TypeCode.Object, _) or (_, TypeCode.Object) => from == to,
            ( >= TypeCode.Char and <= TypeCode.UInt16, TypeCode.Int32) or ( >= TypeCode.Char and <= TypeCode.UInt32, TypeCode.Int64) =>
                true,
            (TypeCode.Single, TypeCode.Double) => true,
            var (before, after) => before == after,
        };
    }

    // To compile an expression takes longer than the query, so the usual forms are read by reflection.
    private static object? ValueOf(Expression? expression) => expression switch
    {
        null => null,
        ConstantExpression constant => constant.Value,
        MemberExpression { Member: FieldInfo field, Expression: null or ConstantExpression } member =>
            field.GetValue(ValueOf(member.Expression)),
        UnaryExpression { NodeType: ExpressionType.Convert } cast
            when cast.Type == typeof(int) && cast.Operand.Type.IsEnum && KeepsOrder(cast) =>
            ValueOf(cast.Operand),
        _ => Expression.Lambda<Func<object?>>(Expression.Convert(expression, typeof(object))).Compile(preferInterpretation: true)(),
    };

    private void Add(Expression condition)
    {
        switch (condition)
        {
            case BinaryExpression { NodeType: ExpressionType.AndAlso } both:
                Add(both.Left);
                Add(both.Right);
                break;
            case BinaryExpression { Left: MethodCallExpression call, Right: ConstantExpression { Value: 0 } } comparison
                when call.Method == CompareOrdinal:
                CompareTexts(call, comparison.NodeType, condition);
                break;
            case MemberExpression { Member.Name: nameof(Nullable<>.HasValue) } test when PartOf(test.Expression) is { } part:
                _conditions.Add(KeyBounds.Of(layout, part, ExpressionType.NotEqual, value: null));
                break;
            case BinaryExpression comparison when PartOf(comparison.Left) is { } part:
                Compare(part, comparison.NodeType, comparison.Right, condition);
                break;
            case BinaryExpression comparison when PartOf(comparison.Right) is { } part:
                Compare(part, Mirrored(comparison.NodeType), comparison.Left, condition);
                break;
            case MethodCallExpression { Method.Name: nameof(string.StartsWith) } call when PartOf(call.Object) is { } part:
                AddStart(part, call);
                break;
            case UnaryExpression { NodeType: ExpressionType.Not } not when PartOf(not.Operand) is { } part:
                _conditions.Add(KeyBounds.Of(layout, part, ExpressionType.Equal, value: false));
                break;
            default:
                _conditions.Add(KeyBounds.Of(layout, PartOf(condition) ?? throw Unsupported(condition), ExpressionType.Equal, value: true));
                break;
        }
    }

    private void Compare(int part, ExpressionType comparison, Expression other, Expression whole)
    {
        var isOrder = Mirrored(comparison) != comparison;
        var isNotNull = comparison is ExpressionType.NotEqual && other is ConstantExpression { Value: null };
        var isKnown = isOrder || isNotNull || comparison is ExpressionType.Equal;
        if (!isKnown || UsesRow(other))
            throw Unsupported(whole);
        _conditions.Add(KeyBounds.Of(layout, part, comparison, ValueOf(other)));
    }

    private void CompareTexts(MethodCallExpression call, ExpressionType comparison, Expression whole)
    {
        if (PartOf(call.Arguments[0]) is { } left)
            Compare(left, comparison, call.Arguments[1], whole);
        else
            Compare(PartOf(call.Arguments[1]) ?? throw Unsupported(whole), Mirrored(comparison), call.Arguments[0], whole);
    }

    private void AddStart(int part, MethodCallExpression call)
    {
        var isOrdinal = call.Arguments is [_] or [_, ConstantExpression { Value: StringComparison.Ordinal }];
        if (!isOrdinal || UsesRow(call.Arguments[0]))
            throw Unsupported(call);
        _conditions.Add(KeyBounds.StartingWith(layout, part, ValueOf(call.Arguments[0])?.ToString()));
    }

    /// <summary>Null unless the expression is a member of the key.</summary>
    private int? PartOf(Expression? expression)
    {
        while (expression is UnaryExpression { NodeType: ExpressionType.Convert } cast && KeepsOrder(cast))
            expression = cast.Operand;
        if (expression is MemberExpression { Member.Name: nameof(Nullable<>.Value), Expression: MemberExpression nullable })
            expression = nullable;
        if (expression is not MemberExpression member || member.Expression != row)
            return null;
        var part = Array.FindIndex(layout.Keys, key => key.Member.Name == member.Member.Name);
        return part < 0 ? null : part;
    }

    private bool UsesRow(Expression expression)
    {
        Visit(expression);
        return _hasMetRow;
    }

    [GeneratedRegex(@"value\([^)]*\)\.")]
    private static partial Regex Closure();

    private NotSupportedException Unsupported(Expression condition) => new(
        $"the index '{layout.Name}' cannot answer {Closure().Replace($"{condition}", "")}: compare "
        + $"{string.Join(", ", layout.Keys.Select(key => key.Member.Name))} with values of their own types, by ==, <, >, StartsWith or "
        + "string.CompareOrdinal, and join them by && or by a further Where");
}
