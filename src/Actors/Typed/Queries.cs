using System.Collections.Concurrent;
using System.Text;
using Actors.Replication;

namespace Actors.Typed;

/// <summary>A question to a typed state machine. It changes nothing, and needs no entry in the log.</summary>
/// <remarks>Clients and nodes know a query by the name of its type, without the namespace.</remarks>
public interface IQuery<TAnswer>;

/// <summary>A <see cref="StateMachine{TCommand, TReply}"/> implements this once for each of its queries.</summary>
public interface IAnswers<in TQuery, TAnswer> where TQuery : IQuery<TAnswer>
{
    /// <summary>Reads the state. A query that tries to change it is refused.</summary>
    TAnswer Answer(TQuery query);
}

/// <summary>One type of query. Its request is <see cref="TypedRequest.Query"/>, the name of the type, a zero, and the query.</summary>
internal abstract class QueryKind
{
    private static readonly ConcurrentDictionary<(Type Query, Type Answer), QueryKind> Kinds = [];
    private static readonly ConcurrentDictionary<Type, QueryKind[]> Declared = [];

    private readonly byte[] _head;

    private QueryKind(string name) => _head = [(byte)TypedRequest.Query, .. Encoding.UTF8.GetBytes(name), 0];

    public static byte[] Encode<TAnswer>(IQuery<TAnswer> query, IValueCodec codec) =>
        Of(query.GetType(), typeof(TAnswer)).Write(query, codec);

    /// <summary>The name only chooses among the queries that the machine declares. So a request cannot load a type.</summary>
    public static byte[] Answer(object machine, ReadOnlySpan<byte> request, IValueCodec codec)
    {
        var head = request[..(request.IndexOf((byte)0) + 1)].ToArray();
        return Array.FindAll(Declared.GetOrAdd(machine.GetType(), DeclaredBy), kind => head.SequenceEqual(kind._head)) switch
        {
            [var kind] => kind.Run(machine, request[head.Length..], codec),
            [] => throw new CommandRejectedException(
                $"{machine.GetType().Name} does not know this query: implement IAnswers for its type, or upgrade all nodes"),
            _ => throw new CommandRejectedException($"{machine.GetType().Name} has two queries with this name: rename one of their types"),
        };
    }

    protected abstract byte[] Write(object query, IValueCodec codec);

    protected abstract byte[] Run(object machine, ReadOnlySpan<byte> query, IValueCodec codec);

    private static QueryKind[] DeclaredBy(Type machine) =>
    [
        .. machine.GetInterfaces().Where(type => type.IsGenericType && type.GetGenericTypeDefinition() == typeof(IAnswers<,>))
            .Select(type => Of(type.GenericTypeArguments[0], type.GenericTypeArguments[1])),
    ];

    private static QueryKind Of(Type query, Type answer) => Kinds.GetOrAdd(
        (query, answer), types => (QueryKind)Activator.CreateInstance(typeof(For<,>).MakeGenericType(types.Query, types.Answer))!);

    private sealed class For<TQuery, TAnswer>() : QueryKind(typeof(TQuery).Name) where TQuery : IQuery<TAnswer>
    {
        protected override byte[] Write(object query, IValueCodec codec) => [.. _head, .. codec.Encode((TQuery)query)];

        protected override byte[] Run(object machine, ReadOnlySpan<byte> query, IValueCodec codec) =>
            codec.Encode(((IAnswers<TQuery, TAnswer>)machine).Answer(codec.Decode<TQuery>(query)));
    }
}
