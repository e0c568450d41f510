using System.Runtime.InteropServices;
using Actors.Replication;
using Actors.Typed.RoundTrips;

namespace Actors.Typed;

/// <summary>Warns when stored data does not fit the classes of one state machine. It changes no result.</summary>
internal sealed class StoredDataChecks
{
    /// <summary>Names may be computed, so their number needs a limit.</summary>
    private const int MaxNames = 256;

    private readonly Dictionary<(string Collection, Type Key), long> _occasions = [];
    private readonly HashSet<(Type Type, string Member)> _reported = [];
    private readonly HashSet<Finding> _findings = [];
    private bool _hasCheckedTypes;

    /// <summary>Commands and replies are not stored, so their losses are not refused. Their types still show the worst ones.</summary>
    public void CheckTypesOnce(MachineCall call, Type command, Type reply)
    {
        if (_hasCheckedTypes || call.ClientCodec is not LosslessJson json)
            return;
        _hasCheckedTypes = true;
        try
        {
            foreach (var finding in json.Shapes.OpaqueWithin(command).Concat(json.Shapes.OpaqueWithin(reply)))
                Warn(call, collection: null, finding);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // JSON has no contract for a type. The codec says so when it meets a value.
        }
    }

    public void Warn(MachineCall call, string? collection, Finding finding)
    {
        if (_findings.Add(finding))
            call.State.Calls?.Warn(new DataWarning(collection, finding.Type, finding.Text));
    }

    public T DecodeValue<T>(MachineCall call, string collection, ReadOnlySpan<byte> bytes)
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
    public void CheckKeys<TKey>(MachineCall call, string collection, TypedCells cells)
    {
        var name = _occasions.Count < MaxNames ? collection : "";
        var occasion = ++CollectionsMarshal.GetValueRefOrAddDefault(_occasions, (name, typeof(TKey)), out _);
        if (!long.IsPow2(occasion) || cells.Count == 0)
            return;
        if (cells.All().FirstOrDefault().Key is { } stored && !EncodesAlike<TKey>(stored, cells))
            call.State.Calls?.Warn(DataWarning.ChangedKey(collection, typeof(TKey)));
    }

    private static bool EncodesAlike<TKey>(byte[] stored, TypedCells cells)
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
