using System.IO.Hashing;
using System.Runtime.InteropServices;
using Actors.Calls;
using Actors.EntityRuntime;

namespace Actors.Flow;

/// <summary>The expected size of the reply for each type of request. Types may share a slot, so it has a fixed size.</summary>
/// <param name="largest">Expected until the first reply.</param>
internal sealed class ReplySizes(int largest)
{
    private const int Slots = 1024;

    private readonly int[] _expected = [.. Enumerable.Repeat(largest, Slots)];
    private readonly bool[] _isKnown = new bool[Slots];

    /// <param name="message">What the frame carries, if it is a request to an entity.</param>
    public static int SlotOf(CallFrame frame, object? message)
    {
        var type = message is EntityRequest request ? MessageCodec.TypeOf(request.Payload).Span : BytesOf(frame.Manifest);
        var region = XxHash32.HashToUInt32(BytesOf(frame.Region), seed: (int)frame.Kind);
        return (int)(XxHash32.HashToUInt32(type, seed: (int)region) % Slots);
    }

    public int Of(int slot) => _expected[slot];

    /// <summary>The size grows quickly, and shrinks slowly.</summary>
    public void NoteReply(int slot, int bytes)
    {
        var before = _isKnown[slot] ? _expected[slot] : bytes;
        _expected[slot] = before + ((bytes - before) / (bytes > before ? 2 : 16));
        _isKnown[slot] = true;
    }

    /// <summary>A long poll may never have had a reply. Each silent round lets twice as many follow.</summary>
    public void NoteSilence(int slot, int reserved)
    {
        if (!_isKnown[slot])
            _expected[slot] = Math.Min(_expected[slot], reserved / 2);
    }

    private static ReadOnlySpan<byte> BytesOf(string text) => MemoryMarshal.AsBytes(text.AsSpan());
}
