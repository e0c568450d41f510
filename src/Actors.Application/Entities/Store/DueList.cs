using System.IO.Hashing;
using System.Text;
using Actors.Replication;
using Actors.Typed;

namespace Actors.Persistence.EntityStore;

/// <summary>The numbers are stored, so they stay.</summary>
internal enum DueKind : byte
{
    Inbox = 1,
    Effect = 2,
}

/// <summary>The entities of each type that have work for a member. New work moves an entity to the end of its list.</summary>
internal static class DueList
{
    /// <summary>The keys of a list begin with this. It is also the key of the list's published changes.</summary>
    public static byte[] PrefixOf(DueKind kind, string type) =>
        EntitySpace.SharedKey(EntityRow.Due, [(byte)kind, .. XxHash128.Hash(Encoding.UTF8.GetBytes(type))]);

    /// <summary>A cursor that precedes only the entries of later commands.</summary>
    public static byte[] CursorAfter(long index) => Cells.BytesOf(index + 1);

    public static void Add(EntitySpace space, DueKind kind, EntityAddress entity)
    {
        var list = PrefixOf(kind, entity.Type);
        byte[] key = [.. list, .. Cells.BytesOf(space.Index), .. XxHash128.Hash(space.Id)];
        Remove(space, kind);
        space.Journal.State.Add(key, Encoding.UTF8.GetBytes(entity.Id));
        space.Add(PointerOf(kind), key);
        space.Journal.Publish(list, Topics.Encode([Topics.DueEntities]));
    }

    public static bool Has(EntitySpace space, DueKind kind) => space.Get(PointerOf(kind)) is not null;

    public static void Remove(EntitySpace space, DueKind kind)
    {
        if (space.Get(PointerOf(kind)) is not { } key)
            return;
        space.Journal.State.Delete(key);
        space.Delete(PointerOf(kind));
    }

    /// <summary>Call it after each change of the entity's effects.</summary>
    public static void ReviewEffects(EntitySpace space)
    {
        if (EffectHead.In(space) is { List: BacklogList.Effects })
            Add(space, DueKind.Effect, EntityHead.In(space).Address);
        else
            Remove(space, DueKind.Effect);
    }

    private static byte[] PointerOf(DueKind kind) => EntitySpace.Key(EntityRow.DueKey, [(byte)kind]);
}
