using Actors.Replication;
using Actors.Typed.RoundTrips;

namespace Actors.Typed;

/// <summary>The codec for a value that goes into the state. It refuses a loss, and warns of what may be none.</summary>
/// <param name="collection">Null for a message, a timer or an effect.</param>
/// <param name="refused">The lowest severity that is refused.</param>
internal readonly struct StoringCodec(MachineCall call, string? collection, Severity refused) : IValueCodec
{
    public byte[] Encode<T>(T value)
    {
        if (!DeepEquality.IsScalar(typeof(T)))
            call.Command.NoteStoredObject();
        var codec = call.Codec;
        return codec is LosslessJson { ComparesObjects: true } json ? Checked(value, json.EncodeUnchecked(value)) : codec.Encode(value);
    }

    public T Decode<T>(ReadOnlySpan<byte> bytes) => call.Codec.Decode<T>(bytes);

    /// <summary>Returns the bytes, if they keep the value.</summary>
    public byte[] Checked<T>(T value, byte[] bytes)
    {
        if (call.Codec is not LosslessJson { ComparesObjects: true } json)
            return bytes;
        foreach (var finding in json.Check(value, bytes))
        {
            if (finding.Severity >= refused || LosesHiddenData(finding))
                throw new CommandRejectedException(finding.Text);
            if (!finding.IsCertain)
                call.Checks.Warn(call, collection, finding);
        }

        return bytes;
    }

    // A field that changes may be the cache of a static object, which only some replicas have filled.
    private bool LosesHiddenData(Finding finding) => call.State.LibraryLevel >= GroupLevel.KeptChanges
        && (finding.Hidden is HiddenData.Constant || (finding.Hidden is HiddenData.Variable && call.IsRecorded));
}
