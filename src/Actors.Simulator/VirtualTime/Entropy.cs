using System.Runtime.CompilerServices;
using Actors.TestKit;

namespace Actors.Simulator;

/// <summary>Random bytes and identity hashes. They depend on the step, so a static constructor that draws shifts no later one.</summary>
internal sealed class Entropy(int seed)
{
    private const int HashBits = 0x03ff_ffff;
    private const int HasHash = 0x0c00_0000;
    private const int HeaderInUse = 0x1fff_ffff;

    private readonly Dictionary<string, int> _hashed = [];      // in this step, by the name of the type
    private ulong _step;
    private ulong _state;

    public void BeginStep(long step)
    {
        _state = _step = Fnv.Scramble(((ulong)seed << 32) ^ (ulong)step);
        _hashed.Clear();
    }

    public void Fill(Span<byte> bytes)
    {
        for (var i = 0; i < bytes.Length; i++)
            bytes[i] = (byte)Fnv.Scramble(_state += Fnv.GoldenGamma);
    }

    public Guid NewGuid()
    {
        Span<byte> bytes = stackalloc byte[16];
        Fill(bytes);
        bytes[7] = (byte)((bytes[7] & 0x0f) | 0x40);        // version 4
        bytes[8] = (byte)((bytes[8] & 0x3f) | 0x80);
        return new Guid(bytes);
    }

    /// <summary>Stores an object's first hash code in its header, as the runtime does. Null when the header holds a lock.</summary>
    public unsafe int? Stamp(object item)
    {
        var hash = HashOf(item);
        fixed (byte* fields = &Unsafe.As<StrongBox<byte>>(item).Value)
        {
            ref var header = ref *(int*)(fields - sizeof(nint) - sizeof(int));
            var before = header;
            var isFree = (before & HeaderInUse) == 0;
            return isFree && Interlocked.CompareExchange(ref header, before | HasHash | hash, before) == before ? hash : null;
        }
    }

    // A type outlives a run, so it gets its hash from its name alone.
    private int HashOf(object item)
    {
        var name = (item as Type ?? item.GetType()).Name;
        var hash = (ulong)name.GetHashCode(StringComparison.Ordinal);
        if (item is not Type)
        {
            var count = _hashed[name] = _hashed.GetValueOrDefault(name) + 1;
            hash = Fnv.Scramble(hash + _step + (ulong)count);
        }

        return (int)(hash % HashBits) + 1;
    }
}
