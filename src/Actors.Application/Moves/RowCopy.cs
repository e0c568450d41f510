using System.Text;
using Actors.Persistence.EntityStore;
using Actors.Typed.Messaging;

namespace Actors.Persistence.Moves;

/// <summary>Copies what entities have beside their events. The source must be closed, and its channels empty.</summary>
/// <param name="targets">One for each group of <paramref name="target"/>.</param>
internal sealed class RowCopy(JournalGroups target, IReadOnlyList<MovingGroup> targets)
{
    public async Task RunAsync(MovingGroup source, CancellationToken cancellation)
    {
        for (byte[]? after = []; after is not null;)
        {
            cancellation.ThrowIfCancellationRequested();
            var page = await source.ReadRowsAsync(after).ConfigureAwait(false);
            var byGroup = page.Items.GroupBy(row => target.IndexOf(IdOf(row.Key)));
            await Task.WhenAll(byGroup.Select(rows => PutAsync(source.Journal, targets[rows.Key], rows))).ConfigureAwait(false);
            after = page.HasMore ? page.Items[^1].Key : null;
        }
    }

    private static string IdOf(byte[] key) => Encoding.UTF8.GetString(EntitySpace.IdIn(key));

    private async Task PutAsync(JournalClient from, MovingGroup to, IEnumerable<KeyValuePair<byte[], byte[]>> rows)
    {
        List<(byte[] Key, byte[] Value)> batch = [];
        foreach (var (key, value) in rows)
        {
            if (await TranslateAsync(from, to.Journal, key, value).ConfigureAwait(false) is not { } translated)
                continue;
            batch.Add((key, translated));
            if (translated.Length <= Content.MaxInline)
                continue;
            await to.PutRowsAsync(batch).ConfigureAwait(false);
            batch.Clear();
        }

        await to.PutRowsAsync(batch).ConfigureAwait(false);
    }

    /// <summary>Null for a row that the target does not need, or makes again.</summary>
    private async ValueTask<byte[]?> TranslateAsync(JournalClient from, JournalClient to, byte[] wholeKey, byte[] value)
    {
        var key = MovedRows.Inner(wholeKey).ToArray();
        switch ((EntityRow)key[0], RowKeys.KindOf(key))
        {
            case (_, RowKind.Message):
                throw new InvalidOperationException(
                    $"'{IdOf(wholeKey)}' has a paused or parked message to another group: run or drop it with 'actors backlog'");
            case (EntityRow.Intent, _):
                throw new InvalidOperationException($"'{IdOf(wholeKey)}' is in an undecided transaction: call {nameof(JournalMove)} again");
            case (EntityRow.IndexList or EntityRow.ErasureTimes, _) or (_, RowKind.Channel or RowKind.Received or RowKind.Refusal):
                return null;
            case (EntityRow.Parcel, _) or (_, RowKind.Timer):
                var row = WaitingRow.Decode(value);
                var parcel = Parcel.Decode(row.Command);
                return (row with { Command = (parcel with { From = InTarget(parcel.From), To = InTarget(parcel.To) }).Encode() }).Encode();
            case (EntityRow.Token, _) when value.Length == sizeof(long):
                var token = new RequestId(Time: 0, BitConverter.ToUInt128(key.AsSpan(1)));
                var answer = (await from.Entities.FindReceiptAsync(IdOf(wholeKey), token).ConfigureAwait(false)).Answer;
                return answer.IsEmpty ? null : [.. value, .. answer.Span];      // it may have expired meanwhile
            case (EntityRow.Snapshot, _):
                var snapshot = EntitySnapshot.Decode(value);
                var bytes = await from.FindBytesAsync(snapshot.Content).ConfigureAwait(false)
                    ?? throw new InvalidOperationException($"the snapshot of '{IdOf(wholeKey)}' has changed in a closed journal");
                return (snapshot with { Content = await to.StoreAsync(bytes).ConfigureAwait(false) }).Encode();
            default:
                return value;
        }
    }

    private EntityAddress InTarget(EntityAddress address) =>
        address == EntityAddress.None ? address : address with { Group = target.Names[target.IndexOf(address.PersistenceId)] };
}
