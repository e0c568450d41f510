using System.Diagnostics;
using System.Reflection;

namespace Actors.Simulator;

/// <summary>Fails a run that reaches the world outside, because no seed could repeat it.</summary>
internal static class Guards
{
    private const string Fix = "replace that service with a fake in cluster.ConfigureServices, or set Time = SimulatedTime.Real";

    /// <summary>The run of this process, and the assemblies of its application and its test.</summary>
    public static (Machine Machine, Assembly[] Own)? Running { get; set; }

    // A node's data folder does not exist, and the node does without it.
    public static void OnOpenFile(Machine machine, string path, FileAccess access)
    {
        if (access is not FileAccess.Read && Directory.Exists(Path.GetDirectoryName(path)))
            Refuse(machine, $"writes the file {path}");
    }

    public static void OnCreateFolder(Machine machine, string path)
    {
        if (!Directory.Exists(path))
            Refuse(machine, $"creates the folder {path}");
    }

    public static void Refuse(Machine machine, string deed)
    {
        machine.End($"{machine.Owner.Name} {deed} in {Caller()}: {Fix}");
        throw new NotSupportedException($"a node in virtual time {deed}");
    }

    /// <summary>Drops the work or the timer. That of a finalizer belongs to an object that no run uses any more.</summary>
    public static object OnForeignWork()
    {
        if (!Finalizers.IsTheirThread)
            Running?.Machine.End($"a native thread starts work in {Caller()}: {Fix}");
        return true;
    }

    // The application's method, or else that of a library which works in the background.
    private static string Caller()
    {
        var methods = new StackTrace().GetFrames().Select(frame => frame.GetMethod()).OfType<MethodBase>()
            .Where(method => method.DeclaringType is not null && method.Module != typeof(Guards).Module).ToList();
        var caller = methods.Find(method => Running?.Own.Contains(method.Module.Assembly) is true)
            ?? methods.Find(method => !method.Module.Name.StartsWith("System.", StringComparison.Ordinal))
            ?? methods[0];
        return MethodNames.Of(caller);
    }
}
