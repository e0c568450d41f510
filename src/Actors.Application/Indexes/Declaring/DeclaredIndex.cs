using System.Reflection;
using Actors.Hosting;
using Actors.Persistence.IndexStore;
using Actors.Typed;
using Actors.Typed.RoundTrips;

namespace Actors.Indexes;

/// <summary>Makes the rows of a state.</summary>
/// <exception cref="Replication.CommandRejectedException">They cannot be stored.</exception>
/// <exception cref="InvalidOperationException">The application's code has thrown.</exception>
internal delegate List<EncodedRow> RowMaker(object state);

/// <summary>One <see cref="IIndexes{TState, TRow}"/> of a class of entities.</summary>
internal abstract class DeclaredIndex(Type entity, Type contract)
{
    public IndexLayout Layout { get; } = IndexLayout.Of(contract.GenericTypeArguments[1]);

    public Type State => contract.GenericTypeArguments[0];

    /// <summary>The application's <c>Index</c>.</summary>
    public MethodInfo Method => entity.GetInterfaceMap(contract).TargetMethods[0];

    /// <summary>It and the code of the record decide the rows of a state.</summary>
    public IEnumerable<MethodBase> Code => [Method, .. Layout.Type.GetProperties().Select(member => member.GetMethod).OfType<MethodBase>()];

    public static DeclaredIndex[] Of(Type entity) =>
    [
        .. from contract in entity.GetInterfaces()
           where contract.IsGenericType && contract.GetGenericTypeDefinition() == typeof(IIndexes<,>)
           let type = typeof(Typed<,,>).MakeGenericType([entity, .. contract.GenericTypeArguments])
           let index = (DeclaredIndex)Activator.CreateInstance(type)!
           orderby index.Layout.Name
           select index,
    ];

    /// <summary>The mistakes of the indexes of a class.</summary>
    public static IEnumerable<string> FlawsOf(DeclaredIndex[] indexes, CodeWalk walk, Type state)
    {
        const string Cure = "so the rows would go stale: put the value into the row, and compare it in Where";
        foreach (var flaw in indexes.SelectMany(index => index.Layout.Flaws()))
            yield return flaw;
        foreach (var index in indexes.Where(index => index.State != state))
            yield return $"its state is {state.Name}: implement IIndexes<{state.Name}, {index.Layout.Type.Name}>";
        foreach (var twice in indexes.CountBy(index => index.Layout.Type).Where(row => row.Value > 1))
            yield return $"{twice.Key.Name} has two methods Index: keep one";
        foreach (var flaw in DeterminismCheck.FlawsOf(walk, indexes.SelectMany(index => index.Code), Cure))
            yield return flaw;
        var local =
            from method in walk.From(indexes.SelectMany(index => index.Code), method => !CodeWalk.Has<TrustedCodeAttribute>(method))
            from call in method.Instructions
            let cure = CureOfLocal(call.Callee)
            where cure is not null
            select $"an index calls {call.Callee!.Name}, whose result depends on the node's language or time zone: use {cure}";
        foreach (var flaw in local.Distinct())
            yield return flaw;

        var rows =
            from method in walk.Classes.SelectMany(each => each.GetMethods(StateFields.Own | BindingFlags.Static))
            where method.Name is nameof(IIndexes<,>.Index) && method.GetParameters() is [_, { ParameterType.GenericTypeArguments: [_] }]
            select method.GetParameters()[1].ParameterType.GenericTypeArguments[0];
        foreach (var row in rows.Except(indexes.Select(index => index.Layout.Type)).Where(row => IndexLayout.Of(row).Keys.Length > 0))
            yield return $"Index of {row.Name} is never called: implement IIndexes<{state.Name}, {row.Name}>";
    }

    public abstract RowMaker MakerWith(NamedTypeOptions options);

    /// <summary>A list of the records of a state, for a test.</summary>
    public abstract object RecordsOf(object state);

    /// <summary>Null for a call that gives the same on each node.</summary>
    private static string? CureOfLocal(MethodBase? callee) => (callee?.DeclaringType?.FullName, callee?.Name) switch
    {
        ("System.String", "ToLower" or "ToUpper") when callee!.GetParameters() is [] => $"{callee.Name}Invariant",
        ("System.Char", "ToLower" or "ToUpper") when callee!.GetParameters() is [_] => $"{callee.Name}Invariant",
        ("System.DateTime" or "System.DateTimeOffset", "ToLocalTime" or "get_LocalDateTime") => "UTC, or a named zone",
        _ => null,
    };

    private sealed class Typed<TEntity, TState, TRow>() : DeclaredIndex(typeof(TEntity), typeof(IIndexes<TState, TRow>))
        where TEntity : IIndexes<TState, TRow>
    {
        public override RowMaker MakerWith(NamedTypeOptions options)
        {
            var codec = new RowCodec<TRow>(options);
            return state => codec.Encode(RecordsOf(state));
        }

        public override List<TRow> RecordsOf(object state)
        {
            List<TRow> records = [];
            try
            {
                TEntity.Index(UnionType.Wrap<TState>(state), records);
                return records;
            }
            catch (Exception e) when (e is not OutOfMemoryException)
            {
                throw new InvalidOperationException($"its Index threw {e.GetType().Name} for '{Layout.Name}': {e.Message}", e);
            }
        }
    }
}
