using System.Runtime.InteropServices;
using Actors.Replication;

namespace Actors.Typed;

/// <summary>Warns when stored data does not fit the classes of one state machine. It changes no result.</summary>
internal sealed class StoredDataChecks(MachineCall call)
{
    /// <summary>Names may be computed, so their number needs a limit.</summary>
    private const int MaxNames = 256;

    private readonly Dictionary<(string Collection, Type Key), long> _occasions = [];
    private readonly HashSet<(Type Type, string Member)> _reported = [];

    public T DecodeValue<T>(string collection, ReadOnlySpan<byte> bytes)
    {
        var codec = call.Codec;
        if (codec is not LosslessJson json)
            return codec.Decode<T>(bytes);
        var value = json.Decode<T>(bytes, out var unknown);
        foreach (var (type, member) in unknown)
        {
            if (_reported.Count < MaxNames && _reported.Add((type, member)))
                call.State.Calls?.Warn(DataWarning.UnknownMember(collection, type, member));
        }

        return value;
    }

    /// <summary>Checks the first stored key at the first, second, fourth, eighth call for a collection, and so on.</summary>
    /// <remarks>One check would not do: the collection may be empty at first, and each shard key has its own.</remarks>
    public void CheckKeys<TKey>(string collection, Cells cells)
    {
        var name = _occasions.Count < MaxNames ? collection : "";
        var occasion = ++CollectionsMarshal.GetValueRefOrAddDefault(_occasions, (name, typeof(TKey)), out _);
        if (!long.IsPow2(occasion) || cells.Count == 0)
            return;
        if (cells.All().FirstOrDefault().Key is { } stored && !EncodesAlike<TKey>(stored, cells))
            call.State.Calls?.Warn(DataWarning.ChangedKey(collection, typeof(TKey)));
    }

    private static bool EncodesAlike<TKey>(byte[] stored, Cells cells)
    {
        try
        {
            return cells.EncodeKeyUnchecked(cells.DecodeKey<TKey>(stored)).AsSpan().SequenceEqual(stored);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return e is NotSupportedException or InvalidOperationException;     // a type that was never readable still serves look-ups
        }
    }
}
