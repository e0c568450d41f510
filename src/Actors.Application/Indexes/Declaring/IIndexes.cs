namespace Actors;

/// <summary>Gives the entities of a class rows in an index. They are stored in the same write as the events.</summary>
/// <remarks>The services then have <see cref="EntityIndex{TRow}"/>. A new index fills itself from the existing entities.</remarks>
/// <typeparam name="TState">The state of the entity.</typeparam>
/// <typeparam name="TRow">A record with a <see cref="NameAttribute"/>, and an <see cref="IndexKeyAttribute"/> on some members.</typeparam>
public interface IIndexes<in TState, TRow>
{
    /// <summary>Adds the rows of one state: none, one or up to 256. Like <c>Apply</c>, it must depend on nothing else.</summary>
    static abstract void Index(TState state, ICollection<TRow> rows);
}
