using System.Numerics;

namespace Actors.Edge.Settings;

/// <summary>Searches for a path that fits some patterns and not others, breadth first in the product of their automata.</summary>
/// <remarks>That can take exponential time, so all searches of one object share a budget.</remarks>
/// <param name="budget">In steps and not in time, so that all edges come to the same result.</param>
internal sealed class GlobSearch(int budget)
{
    private const string Fillers = "xyzqwabcdefghijklmnoprstuv0123456789_-~XYZQ";
    private const int BitsPerStep = 512;

    private long _left = budget;

    /// <summary>A search has given up, so a null from <see cref="Find"/> proves nothing.</summary>
    public bool IsExhausted => _left < 0;

    /// <summary>Each path of <paramref name="glob"/> is proven to fit one of <paramref name="others"/>.</summary>
    public bool IsCovered(Glob glob, IEnumerable<Glob> others) => Find(glob, Glob.All, others) is null && !IsExhausted;

    /// <summary>The paths of <paramref name="glob"/> are proven to be some, but not all, of those of <paramref name="other"/>.</summary>
    public bool IsNarrower(Glob glob, Glob other) =>
        other.IsPrefixOf(glob) || (IsCovered(glob, [other]) && Find(other, Glob.All, [glob]) is not null);

    /// <summary>A short path that fits both patterns and none of <paramref name="excluded"/>, or null.</summary>
    public string? Find(Glob first, Glob second, IEnumerable<Glob> excluded)
    {
        if (IsExhausted || !first.MayOverlap(second))
            return null;
        var overlapping = excluded.Where(other => other.MayOverlap(first) && other.MayOverlap(second)).ToList();
        if (overlapping.Exists(other => other.IsPrefixOf(first)))
            return null;
        var others = new GlobSet(overlapping);
        var seen = new HashSet<State>();
        var queue = new Queue<(State State, string Path)>([(new State(0, 0, others.Start), "")]);
        while (queue.TryDequeue(out var item))
        {
            var (state, path) = item;
            _left -= 1 + ((others.Size + path.Length) / BitsPerStep);
            if (IsExhausted)
                return null;
            var fitsBoth = path.Length > 0 && CanEnd(first, state.First) && CanEnd(second, state.Second);
            if (fitsBoth && !others.Accepts(state.Others))
                return Filled(path, others);

            var steps =
                from one in Moves(first, state.First)
                from two in Moves(second, state.Second)
                let character = Common(Common(one.Token, two.Token), path.Length == 0 ? '/' : Glob.AnyCharacter)
                where character is not null
                select (new State(one.Next, two.Next, others.Next(state.Others, character.Value)), character.Value);
            foreach (var (next, character) in steps)
            {
                if (seen.Add(next))
                    queue.Enqueue((next, path + character));
            }
        }

        return null;
    }

    private static bool CanEnd(Glob glob, int position) => glob.Tokens.AsSpan(position) is [] or [Glob.AnyText];

    private static IEnumerable<(char Token, int Next)> Moves(Glob glob, int position)
    {
        if (glob.Tokens.AsSpan(position) is [Glob.AnyText, ..])
        {
            yield return (Glob.AnyCharacter, position);
            position++;
        }

        if (position < glob.Tokens.Length)
            yield return (glob.Tokens[position], position + 1);
    }

    /// <summary>Two wildcards leave the character open. One that no pattern names is then the best way to avoid the others.</summary>
    private static char? Common(char? first, char second) => (first, second) switch
    {
        (Glob.AnyCharacter, _) => second,
        (_, Glob.AnyCharacter) => first,
        _ => first == second ? first : null,
    };

    private static string Filled(string path, GlobSet others)
    {
        var paths = Fillers.Select(filler => path.Replace(Glob.AnyCharacter, filler));
        return paths.FirstOrDefault(filled => !others.Matches(filled)) ?? path.Replace(Glob.AnyCharacter, '*');
    }

    private readonly record struct State(int First, int Second, BigInteger Others);
}
