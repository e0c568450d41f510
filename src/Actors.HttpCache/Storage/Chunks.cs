namespace Actors.HttpCache.Storage;

/// <summary>The chunks of a body in memory. Most bodies have only one, which needs no list.</summary>
internal struct Chunks
{
    private object? _oneOrList;

    public readonly int Count => _oneOrList is List<byte[]> list ? list.Count : _oneOrList is null ? 0 : 1;

    public byte[] this[int index]
    {
        readonly get => _oneOrList is List<byte[]> list ? list[index] : (byte[])_oneOrList!;
        set
        {
            if (_oneOrList is List<byte[]> list)
                list[index] = value;
            else
                _oneOrList = value;
        }
    }

    public void Add(byte[] chunk)
    {
        if (_oneOrList is null)
            _oneOrList = chunk;
        else
            AsList().Add(chunk);
    }

    public List<byte[]> AsList()
    {
        if (_oneOrList is not List<byte[]> list)
            _oneOrList = list = _oneOrList is byte[] one ? [one] : [];
        return list;
    }
}
