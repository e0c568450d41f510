using System.Diagnostics;
using System.Text.Json;
using Actors.Hosting.Http.Platform;

namespace Actors.Hosting.Http;

/// <summary>One process of a run. While it is not running, its pid is 0.</summary>
/// <param name="Name">The name of the node.</param>
/// <param name="Pid">The process id.</param>
/// <param name="Http">The base URL of its HTTP API.</param>
/// <param name="Ended">How its last process ended, in a few words.</param>
/// <param name="Folder">The folder of its data.</param>
/// <param name="Web">The URL of an application's own web server.</param>
internal sealed record RunNode(string Name, int Pid, string Http, string Ended, string Folder = "", string? Web = null)
{
    public const string NotStarted = "not started yet";

    /// <summary>The last line of standard error of a process that has ended. Null if there is none.</summary>
    public string? LastError { get; init; }
}

/// <summary>The description of a running <c>actors up</c>, for the commands <c>kill</c>, <c>stop</c>, <c>start</c>, <c>restart</c> and <c>repair</c>. It is in a file that exists while <c>up</c> runs.</summary>
/// <remarks>The file belongs to the user, so its process ids can be trusted. Ids that come over HTTP could not.</remarks>
/// <param name="Pid">The process of <c>up</c>.</param>
/// <param name="Started">When it started. So another process that later gets the same id is not mistaken for it.</param>
/// <param name="Nodes">The nodes, in order.</param>
/// <param name="Certs">The folder with the certificates and token for clients. Empty without TLS.</param>
/// <param name="Origin">The example origin of a delivery network.</param>
internal sealed record ClusterRun(int Pid, DateTime Started, IReadOnlyList<RunNode> Nodes, string Certs = "", RunNode? Origin = null)
{
    /// <summary>The folder with this user's files.</summary>
    public static string DefaultFolder { get; } = Path.Combine(UserData.Folder, "actors", "run");

    /// <summary>The node that <c>start</c> can add. Null when the cluster cannot grow.</summary>
    public RunNode? Next { get; init; }

    /// <summary>The project file of <c>up --project</c>. Null for plain nodes.</summary>
    public string? Project { get; init; }

    /// <summary>The folder below which <c>restart</c> builds that project. The run deletes it at its end.</summary>
    public string? Builds { get; init; }

    /// <summary>The file of the run whose first node serves HTTP at <paramref name="httpPort"/>.</summary>
    public static string FileOf(string folder, int httpPort) => Path.Combine(folder, $"up-{httpPort}.json");

    /// <summary>The name of a file that asks the run of <paramref name="file"/> to start a node. The run deletes it afterwards.</summary>
    /// <remarks>It is empty, or names the assembly of a new build.</remarks>
    public static string StartRequest(string file, string node) => $"{Path.ChangeExtension(file, null)}.start-{node}";

    /// <summary>As <see cref="StartRequest"/>, to stop a node. The node first hands its primary roles over.</summary>
    public static string StopRequest(string file, string node) => $"{Path.ChangeExtension(file, null)}.stop-{node}";

    /// <summary>The running cluster of this user that serves at <paramref name="http"/>, and its file. Null when there is none. Any name of the loopback address works.</summary>
    public static (ClusterRun Run, string File)? Find(string folder, Uri http)
    {
        if (!Directory.Exists(folder))
            return null;
        foreach (var file in Directory.EnumerateFiles(folder, "up-*.json").Order())
        {
            if (Read(file) is { } run && run.Nodes.Any(node => IsSame(new Uri(node.Http), http)) && run.IsAlive())
                return (run, file);
        }

        return null;
    }

    /// <summary>The content of a file; null when it does not exist or is not complete.</summary>
    public static ClusterRun? Read(string file)
    {
        try
        {
            return JsonSerializer.Deserialize<ClusterRun>(SharedFile.Read(file));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or JsonException)
        {
            return null;
        }
    }

    /// <summary>A node or the origin. Null when no process has the name.</summary>
    public RunNode? Named(string name) => Nodes.Append(Origin).Append(Next).FirstOrDefault(process => process?.Name == name);

    /// <summary>True when a node serves its page at <paramref name="origin"/>.</summary>
    public bool HasNodeAt(string origin) => Nodes.Any(node => OriginsOf(node.Http).Contains(origin));

    /// <summary>The base URL of a node. For one at 127.0.0.1, also with the name <c>localhost</c>, which a person types.</summary>
    public static string[] OriginsOf(string http) => [http, http.Replace("//127.0.0.1:", "//localhost:", StringComparison.Ordinal)];

    /// <summary>Replaces the file in one step, so that a reader sees either the old or the new content.</summary>
    public void Write(string file) => SharedFile.Replace(file, JsonSerializer.Serialize(this));

    /// <summary>When a process started.</summary>
    public static DateTime StartOf(Process process) => process.StartTime.ToUniversalTime();

    private static bool IsSame(Uri one, Uri other) => one.Port == other.Port && (one.Host == other.Host || (one.IsLoopback && other.IsLoopback));

    private bool IsAlive() => Processes.With(Pid, process => (StartOf(process) - Started).Duration() < TimeSpan.FromSeconds(1));
}
