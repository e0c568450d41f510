using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Unicode;

namespace Actors.Replication.KeyValue;

/// <summary>Keys and values as UTF-8 text. A text that is not valid Unicode is refused, because two such texts could become the same key.</summary>
public static partial class KeyValueText
{
    private const int MaxDescribedBytes = 64;
    private static readonly UTF8Encoding Strict = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    /// <summary>The bytes as text. Bytes that are not UTF-8 become replacement characters.</summary>
    public static string ToText(this ReadOnlyMemory<byte> bytes) => Encoding.UTF8.GetString(bytes.Span);

    /// <inheritdoc cref="KeyValueClient.PutAsync"/>
    public static Task<KeyWrite> PutAsync(
        this KeyValueClient client, string key, string value, Precondition condition = default, ReadOnlyMemory<byte> token = default,
        TimeSpan? timeout = null) =>
        client.PutAsync(Bytes(key), Bytes(value), condition, token, timeout);

    /// <inheritdoc cref="KeyValueClient.TryPutAsync"/>
    public static Task<WriteResult> TryPutAsync(
        this KeyValueClient client, string key, string value, Precondition condition = default, ReadOnlyMemory<byte> token = default,
        TimeSpan? timeout = null) =>
        client.TryPutAsync(Bytes(key), Bytes(value), condition, token, timeout);

    /// <inheritdoc cref="KeyValueClient.PutAsync"/>
    public static Task<KeyWrite> PutAsync(
        this KeyValueClient client, string key, ReadOnlyMemory<byte> value, Precondition condition = default,
        ReadOnlyMemory<byte> token = default, TimeSpan? timeout = null) =>
        client.PutAsync(Bytes(key), value, condition, token, timeout);

    /// <inheritdoc cref="KeyValueClient.TryPutAsync"/>
    public static Task<WriteResult> TryPutAsync(
        this KeyValueClient client, string key, ReadOnlyMemory<byte> value, Precondition condition = default,
        ReadOnlyMemory<byte> token = default, TimeSpan? timeout = null) =>
        client.TryPutAsync(Bytes(key), value, condition, token, timeout);

    /// <inheritdoc cref="KeyValueClient.DeleteAsync"/>
    public static Task<KeyWrite> DeleteAsync(
        this KeyValueClient client, string key, Precondition condition = default, ReadOnlyMemory<byte> token = default,
        TimeSpan? timeout = null) =>
        client.DeleteAsync(Bytes(key), condition, token, timeout);

    /// <inheritdoc cref="KeyValueClient.TryDeleteAsync"/>
    public static Task<WriteResult> TryDeleteAsync(
        this KeyValueClient client, string key, Precondition condition = default, ReadOnlyMemory<byte> token = default,
        TimeSpan? timeout = null) =>
        client.TryDeleteAsync(Bytes(key), condition, token, timeout);

    /// <inheritdoc cref="KeyValueClient.CompareAndSetAsync"/>
    public static Task<KeyWrite> CompareAndSetAsync(
        this KeyValueClient client, string key, string expected, string value, ReadOnlyMemory<byte> token = default,
        TimeSpan? timeout = null) =>
        client.CompareAndSetAsync(Bytes(key), Bytes(expected), Bytes(value), token, timeout);

    /// <inheritdoc cref="KeyValueClient.TryCompareAndSetAsync"/>
    public static Task<WriteResult> TryCompareAndSetAsync(
        this KeyValueClient client, string key, string expected, string value, ReadOnlyMemory<byte> token = default,
        TimeSpan? timeout = null) =>
        client.TryCompareAndSetAsync(Bytes(key), Bytes(expected), Bytes(value), token, timeout);

    /// <inheritdoc cref="KeyValueClient.IncrementAsync"/>
    public static Task<KeyIncrement> IncrementAsync(
        this KeyValueClient client, string key, long delta = 1, ReadOnlyMemory<byte> token = default, TimeSpan? timeout = null) =>
        client.IncrementAsync(Bytes(key), delta, token, timeout);

    /// <inheritdoc cref="KeyValueClient.TryIncrementAsync"/>
    public static Task<IncrementResult> TryIncrementAsync(
        this KeyValueClient client, string key, long delta = 1, ReadOnlyMemory<byte> token = default, TimeSpan? timeout = null) =>
        client.TryIncrementAsync(Bytes(key), delta, token, timeout);

    /// <inheritdoc cref="KeyValueClient.GetAsync"/>
    public static Task<KeyRead> GetAsync(
        this KeyValueClient client, string key, ReadMode mode = ReadMode.Linearizable, TimeSpan? timeout = null) =>
        client.GetAsync(Bytes(key), mode, timeout);

    /// <inheritdoc cref="KeyValueClient.TryGetAsync"/>
    public static Task<GetResult> TryGetAsync(
        this KeyValueClient client, string key, ReadMode mode = ReadMode.Linearizable, TimeSpan? timeout = null) =>
        client.TryGetAsync(Bytes(key), mode, timeout);

    /// <inheritdoc cref="KeyValueClient.ScanAsync"/>
    public static Task<KeyPage> ScanAsync(
        this KeyValueClient client, string prefix, string after = "", int limit = KeyValueLimits.MaxPageEntries, bool keysOnly = false,
        ReadMode mode = ReadMode.Linearizable, TimeSpan? timeout = null) =>
        client.ScanAsync(Bytes(prefix), Bytes(after), limit, keysOnly, mode, timeout);

    /// <inheritdoc cref="KeyValueClient.TryScanAsync"/>
    public static Task<ScanPage> TryScanAsync(
        this KeyValueClient client, string prefix, string after = "", int limit = KeyValueLimits.MaxPageEntries, bool keysOnly = false,
        ReadMode mode = ReadMode.Linearizable, TimeSpan? timeout = null) =>
        client.TryScanAsync(Bytes(prefix), Bytes(after), limit, keysOnly, mode, timeout);

    /// <inheritdoc cref="KeyValueClient.ScanPagesAsync"/>
    public static IAsyncEnumerable<KeyPage> ScanPagesAsync(
        this KeyValueClient client, string prefix, string after = "", int limit = KeyValueLimits.MaxPageEntries, bool keysOnly = false, ReadMode mode = ReadMode.Linearizable, CancellationToken cancellation = default) =>
        client.ScanPagesAsync(Bytes(prefix), Bytes(after), limit, keysOnly, mode, cancellation);

    /// <inheritdoc cref="KeyValueClient.WatchAsync"/>
    public static IAsyncEnumerable<KeyValueChange> WatchAsync(this KeyValueClient client, string prefix, long? after = null, CancellationToken cancellation = default) =>
        client.WatchAsync(Bytes(prefix), after, cancellation);

    /// <inheritdoc cref="KeyValueClient.WatchBatchesAsync"/>
    public static IAsyncEnumerable<IReadOnlyList<KeyValueChange>> WatchBatchesAsync(
        this KeyValueClient client, string prefix, long? after = null, CancellationToken cancellation = default) =>
        client.WatchBatchesAsync(Bytes(prefix), after, cancellation);

    /// <inheritdoc cref="KeyValueClient.PutExpiringAsync"/>
    public static Task<KeyWrite> PutExpiringAsync(
        this KeyValueClient client, string key, string value, TimeSpan timeToLive, Precondition condition = default,
        ReadOnlyMemory<byte> token = default, TimeSpan? timeout = null) =>
        client.PutExpiringAsync(Bytes(key), Bytes(value), timeToLive, condition, token, timeout);

    /// <inheritdoc cref="KeyValueClient.TryPutExpiringAsync"/>
    public static Task<WriteResult> TryPutExpiringAsync(
        this KeyValueClient client, string key, string value, TimeSpan timeToLive, Precondition condition = default,
        ReadOnlyMemory<byte> token = default, TimeSpan? timeout = null) =>
        client.TryPutExpiringAsync(Bytes(key), Bytes(value), timeToLive, condition, token, timeout);

    /// <inheritdoc cref="KeyValueClient.GetWithExpiryAsync"/>
    public static Task<KeyRead> GetWithExpiryAsync(
        this KeyValueClient client, string key, ReadMode mode = ReadMode.Linearizable, TimeSpan? timeout = null) =>
        client.GetWithExpiryAsync(Bytes(key), mode, timeout);

    /// <inheritdoc cref="KeyValueClient.TryGetWithExpiryAsync"/>
    public static Task<GetResult> TryGetWithExpiryAsync(
        this KeyValueClient client, string key, ReadMode mode = ReadMode.Linearizable, TimeSpan? timeout = null) =>
        client.TryGetWithExpiryAsync(Bytes(key), mode, timeout);

    /// <inheritdoc cref="KeyValueClient.DeletePrefixAsync"/>
    public static Task<long> DeletePrefixAsync(this KeyValueClient client, string prefix, CancellationToken cancellation = default) =>
        client.DeletePrefixAsync(Bytes(prefix), cancellation);

    /// <inheritdoc cref="KeyValueClient.TryDeletePrefixAsync"/>
    public static Task<DeletePrefixResult> TryDeletePrefixAsync(
        this KeyValueClient client, string prefix, CancellationToken cancellation = default) =>
        client.TryDeletePrefixAsync(Bytes(prefix), cancellation);

    /// <summary>A key for an error message, at most its first 64 bytes. A key that is one line of text is quoted, and any other is written in hexadecimal.</summary>
    internal static string Describe(ReadOnlySpan<byte> key, int mostBytes = MaxDescribedBytes)
    {
        var shown = Math.Min(key.Length, mostBytes);
        var more = shown < key.Length ? "…" : "";
        if (!Utf8.IsValid(key))
            return $"0x{Convert.ToHexString(key[..shown])}{more}";
        while (shown < key.Length && (key[shown] & 0xC0) == 0x80)
            shown--;    // not in the middle of a character
        var text = Encoding.UTF8.GetString(key[..shown]);
        return text.Any(BreaksLine) ? $"0x{Convert.ToHexString(key[..shown])}{more}" : $"'{text}{more}'";
    }

    private static bool BreaksLine(char c) => char.IsControl(c) || c is '\u2028' or '\u2029';

    internal static byte[] Bytes(string text, [CallerArgumentExpression(nameof(text))] string name = "")
    {
        ArgumentNullException.ThrowIfNull(text, name);
        return Strict.GetBytes(text);
    }
}
