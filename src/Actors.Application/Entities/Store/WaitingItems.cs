using System.Text;
using Actors.Replication;
using Actors.Replication.Backlog;
using Actors.Typed;
using Actors.Typed.Messaging;
using Actors.Wire;

namespace Actors.Persistence.EntityStore;

/// <summary>A message, a timer or an effect, for an operator.</summary>
/// <param name="Id">See <see cref="BacklogItem.Id"/>. Empty for an effect behind the first one.</param>
/// <param name="Row">Its command is a <see cref="Parcel"/>.</param>
internal sealed record WaitingItem(string Id, WaitingRow Row);

/// <summary>A class of entities, by the parts of its persistence ids before and after the id.</summary>
internal sealed record IdFormat(string Type, string Prefix, string Suffix);

/// <summary>Finds all that waits for one entity in a group, and all that waits there from it.</summary>
internal static class WaitingItems
{
    /// <summary>Of each kind, so that many timers hide no message.</summary>
    public const int Limit = 50;

    /// <summary>For each class. Those that have waited longest come first.</summary>
    private const int MaxSearchedInboxes = 1_000;

    /// <summary>The id and the row of each item, with one beyond the limit.</summary>
    /// <param name="targets">The classes in whose inboxes it looks for the entity's messages.</param>
    public static IEnumerable<KeyValuePair<byte[], byte[]>> Of(EntitySpace space, IStateReader journal, IdFormat[] targets)
    {
        IEnumerable<WaitingItem>[] kinds =
        [
            ItemsOf(space, new Inbox(space).After(0)),
            ItemsOf(space, RowKeys.Scan(space, RowKind.Message)).Concat(targets.SelectMany(target => SentTo(target, space, journal))),
            ItemsOf(space, RowKeys.Scan(space, RowKind.Timer)),
            EffectsOf(space),
        ];
        return kinds.SelectMany(kind => kind.Take(Limit + 1))
            .Select(item => KeyValuePair.Create(Encoding.UTF8.GetBytes(item.Id), item.Row.Encode()));
    }

    public static IdFormat[] ReadTargets(ref ByteReader reader) =>
        ByteReader.Array(ref reader, 3 * sizeof(int), (ref each) => new IdFormat(each.Text(), each.Text(), each.Text()));

    public static void WriteTargets(ByteWriter writer, IReadOnlyList<IdFormat> targets)
    {
        writer.Int32(targets.Count);
        foreach (var target in targets)
        {
            writer.Text(target.Type);
            writer.Text(target.Prefix);
            writer.Text(target.Suffix);
        }
    }

    private static IEnumerable<WaitingItem> ItemsOf(EntitySpace space, IEnumerable<KeyValuePair<byte[], byte[]>> rows) =>
        rows.Select(row => new WaitingItem(BacklogReview.IdOf(space.WholeKey(row.Key)), WaitingRow.Decode(row.Value)));

    private static IEnumerable<WaitingItem> SentTo(IdFormat target, EntitySpace sender, IStateReader journal)
    {
        var address = new EntityAddress(Type: "", Id: "", PersistenceId: Encoding.UTF8.GetString(sender.Id));
        var list = DueList.PrefixOf(DueKind.Inbox, target.Type);
        return
            from due in journal.Scan(list, [.. list, byte.MaxValue]).Take(MaxSearchedInboxes)
            let id = target.Prefix + Encoding.UTF8.GetString(due.Value) + target.Suffix
            let space = EntitySpace.Of(journal, Encoding.UTF8.GetBytes(id))
            where id != address.PersistenceId && new Inbox(space).CountFrom(address) > 0
            from item in ItemsOf(space, new Inbox(space).After(0).Take(JournalMachine.MaxSteps))
            let parcel = Parcel.Decode(item.Row.Command)
            where parcel.Kind is ParcelKind.Message && parcel.From.PersistenceId == address.PersistenceId
            select item;
    }

    private static IEnumerable<WaitingItem> EffectsOf(EntitySpace space)
    {
        var call = new MachineCall(JsonCodec.Default);
        call.Begin(space, context: null);
        var outbox = new EffectOutbox(call);
        var head = EffectHead.In(space) ?? new EffectHead(BacklogList.Paused, Time: 0);
        var firstId = BacklogReview.IdOf([.. space.WholeKey(RowKeys.EffectHead), .. BitConverter.GetBytes(outbox.FirstNumber)]);
        foreach (var (index, (value, key)) in outbox.Waiting.Index())
        {
            var effect = new Parcel(ParcelKind.Effect, value) { Text = key ?? "" }.Encode();
            yield return index == 0
                ? new WaitingItem(firstId, new WaitingRow(head.List, head.Time, effect) { Trouble = head.Trouble })
                : new WaitingItem(Id: "", new WaitingRow(BacklogList.Effects, Time: 0, effect));
        }
    }
}
