using System.Numerics;

namespace Actors.Edge.Settings;

/// <summary>Matches several patterns at once, character by character (shift-and). A state has a bit for each position in them.</summary>
internal sealed class GlobSet
{
    private const char End = '\uFFFD';

    private readonly string _tokens;
    private readonly Dictionary<char, BigInteger> _masks = [];

    public GlobSet(IEnumerable<Glob> globs)
    {
        _tokens = string.Concat(globs.Select(glob => glob.Tokens + End));
        Start = SkipStars((MaskOf(End) << 1) | 1);
    }

    public BigInteger Start { get; }

    /// <summary>The bits of a state.</summary>
    public int Size => _tokens.Length;

    /// <param name="character"><see cref="Glob.AnyCharacter"/> stands for one that no pattern names.</param>
    public BigInteger Next(BigInteger state, char character)
    {
        var advancing = state & (MaskOf(character) | MaskOf(Glob.AnyCharacter));
        return SkipStars((advancing << 1) | (state & MaskOf(Glob.AnyText)));
    }

    public bool Accepts(BigInteger state) => !(state & MaskOf(End)).IsZero;

    public bool Matches(string path) => Accepts(path.Aggregate(Start, Next));

    private BigInteger SkipStars(BigInteger state) => state | ((state & MaskOf(Glob.AnyText)) << 1);

    private BigInteger MaskOf(char token)
    {
        if (_masks.TryGetValue(token, out var mask))
            return mask;
        var bits = new byte[(Size / 8) + 1];
        for (var i = _tokens.IndexOf(token, 0); i >= 0; i = _tokens.IndexOf(token, i + 1))
            bits[i / 8] |= (byte)(1 << (i % 8));
        return _masks[token] = new BigInteger(bits, isUnsigned: true);
    }
}
