using Actors.Testing;
using CsCheck;

// The compiler looks into the enclosing namespaces of a test before its usings, so these methods hide those of CsCheck.
namespace Actors;

/// <summary>CsCheck's <c>Sample</c>, with the same values in each run. Only the long tests draw new ones.</summary>
/// <remarks>CsCheck's own seed fixes only the first value, and the clock gives the others. So each value gets a call of its own.</remarks>
internal static class SeededSamples
{
    private const long Default = -1;

    private static readonly int FirstSeed = ChooseFirstSeed();

    public static void Sample<T>(this Gen<T> gen, Action<T> assert, long iter = Default, Func<T, string>? print = null)
    {
        foreach (var seed in Seeds(iter))
        {
            try
            {
                Check.Sample(gen, assert, seed: seed, iter: 1, threads: 1, print: print);
            }
            catch (CsCheckException)
            {
                Check.Sample(gen, assert, seed: seed, iter: iter, threads: 1, print: print);        // fails with a smaller value
                throw;
            }
        }
    }

    public static async Task SampleAsync<T>(this Gen<T> gen, Func<T, Task> assert, long iter = Default, Func<T, string>? print = null)
    {
        foreach (var seed in Seeds(iter))
        {
            try
            {
                await Check.SampleAsync(gen, assert, seed: seed, iter: 1, threads: 1, print: print);
            }
            catch (CsCheckException)
            {
                await Check.SampleAsync(gen, assert, seed: seed, iter: iter, threads: 1, print: print);
                throw;
            }
        }
    }

    public static void Sample<T>(this Gen<T> gen, Func<T, bool> holds, long iter = Default) =>
        gen.Sample(value => Assert.True(holds(value)), iter);

    public static Task SampleAsync<T>(this Gen<T> gen, Func<T, Task<bool>> holds, long iter = Default) =>
        gen.SampleAsync(async value => Assert.True(await holds(value)), iter);

    public static void Sample<T1, T2>(this Gen<(T1, T2)> gen, Action<T1, T2> assert, long iter = Default) =>
        gen.Sample(v => assert(v.Item1, v.Item2), iter);

    public static void Sample<T1, T2>(this Gen<(T1, T2)> gen, Func<T1, T2, bool> holds, long iter = Default) =>
        gen.Sample(v => holds(v.Item1, v.Item2), iter);

    public static void Sample<T1, T2, T3>(this Gen<(T1, T2, T3)> gen, Action<T1, T2, T3> assert, long iter = Default) =>
        gen.Sample(v => assert(v.Item1, v.Item2, v.Item3), iter);

    public static void Sample<T1, T2, T3>(this Gen<(T1, T2, T3)> gen, Func<T1, T2, T3, bool> holds, long iter = Default) =>
        gen.Sample(v => holds(v.Item1, v.Item2, v.Item3), iter);

    public static void Sample<T1, T2, T3, T4>(this Gen<(T1, T2, T3, T4)> gen, Action<T1, T2, T3, T4> assert, long iter = Default) =>
        gen.Sample(v => assert(v.Item1, v.Item2, v.Item3, v.Item4), iter);

    public static void Sample<T1, T2, T3, T4>(this Gen<(T1, T2, T3, T4)> gen, Func<T1, T2, T3, T4, bool> holds, long iter = Default) =>
        gen.Sample(v => holds(v.Item1, v.Item2, v.Item3, v.Item4), iter);

    public static void Sample<T1, T2, T3, T4, T5>(
        this Gen<(T1, T2, T3, T4, T5)> gen, Action<T1, T2, T3, T4, T5> assert, long iter = Default) =>
        gen.Sample(v => assert(v.Item1, v.Item2, v.Item3, v.Item4, v.Item5), iter);

    public static void Sample<T1, T2, T3, T4, T5>(
        this Gen<(T1, T2, T3, T4, T5)> gen, Func<T1, T2, T3, T4, T5, bool> holds, long iter = Default) =>
        gen.Sample(v => holds(v.Item1, v.Item2, v.Item3, v.Item4, v.Item5), iter);

    public static void Sample<T1, T2, T3, T4, T5, T6>(
        this Gen<(T1, T2, T3, T4, T5, T6)> gen, Action<T1, T2, T3, T4, T5, T6> assert, long iter = Default) =>
        gen.Sample(v => assert(v.Item1, v.Item2, v.Item3, v.Item4, v.Item5, v.Item6), iter);

    public static void Sample<T1, T2, T3, T4, T5, T6>(
        this Gen<(T1, T2, T3, T4, T5, T6)> gen, Func<T1, T2, T3, T4, T5, T6, bool> holds, long iter = Default) =>
        gen.Sample(v => holds(v.Item1, v.Item2, v.Item3, v.Item4, v.Item5, v.Item6), iter);

    public static void Sample<T1, T2, T3, T4, T5, T6, T7>(
        this Gen<(T1, T2, T3, T4, T5, T6, T7)> gen, Action<T1, T2, T3, T4, T5, T6, T7> assert, long iter = Default) =>
        gen.Sample(v => assert(v.Item1, v.Item2, v.Item3, v.Item4, v.Item5, v.Item6, v.Item7), iter);

    public static void Sample<T1, T2, T3, T4, T5, T6, T7>(
        this Gen<(T1, T2, T3, T4, T5, T6, T7)> gen, Func<T1, T2, T3, T4, T5, T6, T7, bool> holds, long iter = Default) =>
        gen.Sample(v => holds(v.Item1, v.Item2, v.Item3, v.Item4, v.Item5, v.Item6, v.Item7), iter);

    public static void Sample<T1, T2, T3, T4, T5, T6, T7, T8>(
        this Gen<(T1, T2, T3, T4, T5, T6, T7, T8)> gen, Action<T1, T2, T3, T4, T5, T6, T7, T8> assert, long iter = Default) =>
        gen.Sample(v => assert(v.Item1, v.Item2, v.Item3, v.Item4, v.Item5, v.Item6, v.Item7, v.Item8), iter);

    public static void Sample<T1, T2, T3, T4, T5, T6, T7, T8>(
        this Gen<(T1, T2, T3, T4, T5, T6, T7, T8)> gen, Func<T1, T2, T3, T4, T5, T6, T7, T8, bool> holds, long iter = Default) =>
        gen.Sample(v => holds(v.Item1, v.Item2, v.Item3, v.Item4, v.Item5, v.Item6, v.Item7, v.Item8), iter);

    public static Task SampleAsync<T1, T2>(this Gen<(T1, T2)> gen, Func<T1, T2, Task> assert, long iter = Default) =>
        gen.SampleAsync(v => assert(v.Item1, v.Item2), iter);

    public static Task SampleAsync<T1, T2>(this Gen<(T1, T2)> gen, Func<T1, T2, Task<bool>> holds, long iter = Default) =>
        gen.SampleAsync(v => holds(v.Item1, v.Item2), iter);

    public static Task SampleAsync<T1, T2, T3>(this Gen<(T1, T2, T3)> gen, Func<T1, T2, T3, Task> assert, long iter = Default) =>
        gen.SampleAsync(v => assert(v.Item1, v.Item2, v.Item3), iter);

    public static Task SampleAsync<T1, T2, T3>(this Gen<(T1, T2, T3)> gen, Func<T1, T2, T3, Task<bool>> holds, long iter = Default) =>
        gen.SampleAsync(v => holds(v.Item1, v.Item2, v.Item3), iter);

    public static Task SampleAsync<T1, T2, T3, T4>(
        this Gen<(T1, T2, T3, T4)> gen, Func<T1, T2, T3, T4, Task> assert, long iter = Default) =>
        gen.SampleAsync(v => assert(v.Item1, v.Item2, v.Item3, v.Item4), iter);

    public static Task SampleAsync<T1, T2, T3, T4>(
        this Gen<(T1, T2, T3, T4)> gen, Func<T1, T2, T3, T4, Task<bool>> holds, long iter = Default) =>
        gen.SampleAsync(v => holds(v.Item1, v.Item2, v.Item3, v.Item4), iter);

    public static Task SampleAsync<T1, T2, T3, T4, T5>(
        this Gen<(T1, T2, T3, T4, T5)> gen, Func<T1, T2, T3, T4, T5, Task> assert, long iter = Default) =>
        gen.SampleAsync(v => assert(v.Item1, v.Item2, v.Item3, v.Item4, v.Item5), iter);

    public static Task SampleAsync<T1, T2, T3, T4, T5>(
        this Gen<(T1, T2, T3, T4, T5)> gen, Func<T1, T2, T3, T4, T5, Task<bool>> holds, long iter = Default) =>
        gen.SampleAsync(v => holds(v.Item1, v.Item2, v.Item3, v.Item4, v.Item5), iter);

    private static int ChooseFirstSeed()
    {
        if (Tiers.Current is not Tier.Long)
            return 1;

        var seed = SeedsAttribute.DrawFirst();
        Console.WriteLine($"the properties begin at FIRST_SEED={seed}");
        return seed;
    }

    /// <summary>A failure prints the seed of its value, and <c>CsCheck_Seed</c> repeats only that one.</summary>
    private static IEnumerable<string> Seeds(long iter)
    {
        if (Check.Seed is { } repeated)
            return [repeated];

        var random = new PCG(stream: 1, (ulong)FirstSeed);
        var count = iter == Default ? Check.Iter : iter;
        return Enumerable.Range(0, (int)count).Select(_ => new PCG(stream: 1, random.Next64()).ToString());
    }
}
