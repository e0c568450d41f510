using System.Reflection;
using System.Runtime.CompilerServices;

namespace Actors.Simulator;

/// <summary>One run of a test. A child process gets it as a line of JSON.</summary>
internal sealed record SeedJob(string Application, string TestClass, string Test, IReadOnlyList<string> Arguments, TimeSpan Timeout)
{
    public int Seed { get; init; }

    /// <summary>The numbers of the drawn faults that happen; null for all.</summary>
    public IReadOnlyList<int>? Faults { get; init; }

    /// <summary>Asks for the log of a run that passes too, and for the static fields that it changes.</summary>
    public bool IsInspected { get; init; }

    /// <summary>Asks for the <see cref="SeedResult.Trace"/>, which is large.</summary>
    public bool IsTraced { get; init; }

    /// <exception cref="ArgumentException">Another process could not call the test, or the assembly is no program.</exception>
    public static SeedJob Of(Assembly application, Func<SimulatedCluster, Task> test, SimulateOptions options)
    {
        if (application.EntryPoint is null)
            throw new ArgumentException($"{application.GetName().Name} has no Main: name a type of the project with the Program.cs");
        var isStaticLambda = test.Target?.GetType() is { IsNested: true } type
            && type.IsDefined(typeof(CompilerGeneratedAttribute)) && type.GetRuntimeFields().All(field => field.IsStatic);
        if (test.Target is not null && !isStaticLambda)
            throw new ArgumentException("the test runs in another process: make it static, and pass values in Arguments", nameof(test));
        if (test.Method is { IsGenericMethod: true } or { DeclaringType.IsGenericType: true })
            throw new ArgumentException("the test runs in another process: move it out of its generic class or method", nameof(test));
        var tests = test.Method.DeclaringType!.AssemblyQualifiedName!;
        return new SeedJob(application.FullName!, tests, test.Method.Name, options.Arguments, options.Timeout);
    }

    public Func<SimulatedCluster, Task> FindTest()
    {
        const BindingFlags Any = BindingFlags.Static | BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;
        var method = Type.GetType(TestClass, throwOnError: true)!.GetMethod(Test, Any, [typeof(SimulatedCluster)])!;
        return method.CreateDelegate<Func<SimulatedCluster, Task>>(
            method.IsStatic ? null : RuntimeHelpers.GetUninitializedObject(method.DeclaringType!));
    }
}

/// <param name="Failure">Null when the test has passed.</param>
internal sealed record SeedResult(int Seed, string? Failure)
{
    /// <inheritdoc cref="Machine.Hash"/>
    public ulong Hash { get; init; }

    public long Steps { get; init; }

    public TimeSpan Simulated { get; init; }

    /// <summary>A line for each drawn fault.</summary>
    public IReadOnlyList<string> Faults { get; init; } = [];

    /// <summary>The log's line for each fault that has begun, drawn or ordered.</summary>
    public IReadOnlyList<string> BegunFaults { get; init; } = [];

    public IReadOnlyList<string> Log { get; init; } = [];

    public IReadOnlyList<string> ChangedStatics { get; init; } = [];

    public StepTrace? Trace { get; init; }

    /// <summary>The files that native code has open for writing, and that outlive the run.</summary>
    public IReadOnlyList<string> NativeFiles { get; init; } = [];

    /// <summary>The run has no end of its own: it took too long, or its process has crashed.</summary>
    public bool IsCutShort { get; init; }

    /// <summary>The child process must not get another job.</summary>
    public bool EndsProcess { get; init; }

    public static SeedResult Of(SimulatedCluster cluster, SeedJob job, string? failure) => new(job.Seed, failure)
    {
        Faults = [.. cluster.Faults.Plan.Events.Select(fault => $"{fault}")],
        BegunFaults = [.. cluster.Faults.Lines],
        Log = failure is not null || job.IsInspected ? [.. cluster.RunLog.Lines] : [],
    };

    public bool Repeats(SeedResult other) => Hash == other.Hash && (Failure is null) == (other.Failure is null);
}
