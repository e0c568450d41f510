using System.Diagnostics;
using System.Globalization;
using System.Text;

namespace Actors.Cluster.Tests;

/// <summary>The shell of a reader of the manual, in a folder that looks like a clone. It has a loopback network of its own, so the ports of the manual are free. Needs root.</summary>
internal sealed class ReaderShell : IDisposable
{
    private const string End = "end of the command: ";

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);

    private readonly Scratch _folder = new();
    private readonly string? _setup;
    private Process _shell;

    /// <param name="setup">Commands that prepare the folder in another way. The reader then installs the tool.</param>
    public ReaderShell(string? setup = null)
    {
        _setup = setup;
        _shell = Open();
    }

    public bool HasCluster { get; private set; }

    /// <summary>Runs a command to its end. <c>actors up</c> replaces the cluster, and stays running as in another terminal.</summary>
    public async Task<CommandResult> RunAsync(string line)
    {
        if (_setup is not null && line.Split(' ') is ["actors", "up", ..] or ["dotnet", "run"])
        {
            // Ctrl-C reaches all processes of the last command, and they must end in order.
            HasCluster = true;
            var start = UntilReady($"setsid setpriv --pdeathsig TERM env --default-signal=INT {line}");
            line = $"[ -z $! ] || {{ kill -INT -$! && wait $!; }} && {{ {start}; }}";
        }
        else if (line.Split(' ') is ["actors", "up", ..] or ["dotnet", "run", .., "--", "up"])
        {
            Close();
            (_shell, HasCluster) = (Open(), true);
            line = UntilReady(line);
        }
        else if (line.EndsWith('&'))
        {
            line = $"{line[..^1]} >/dev/null 2>&1 &";
        }

        await _shell.StandardInput.WriteLineAsync($"{{ {line}\n}} </dev/null; printf '\\n{End}%s\\n' $?");
        var output = new StringBuilder();
        while (await _shell.StandardOutput.ReadLineAsync().WaitAsync(Limit) is { } printed)
        {
            if (printed.StartsWith(End, StringComparison.Ordinal))
                return new CommandResult(int.Parse(printed[End.Length..], CultureInfo.InvariantCulture), output.ToString(), "");
            output.AppendLine(printed);
        }

        throw new IOException($"the shell has ended: {output}");
    }

    public void Dispose()
    {
        Close();
        _folder.Dispose();
    }

    private static string UntilReady(string line) => $": >up.log; {line} >up.log 2>&1 & "
        + "until grep -Eq '^ready|Application started' up.log || ! kill -0 $!; do sleep 0.1; done; cat up.log; kill -0 $!";

    private Process Open()
    {
        var start = NodeProgram.StartInfo(["unshare", "--net", "bash"], _folder.Path);
        (start.RedirectStandardInput, start.RedirectStandardOutput, start.Environment["TMPDIR"], start.Environment["no_proxy"]) = (true, true, _folder.Path, "*");
        var shell = Process.Start(start)!;
        shell.StandardInput.WriteLine("exec 2>&1; ip link set lo up");
        shell.StandardInput.WriteLine(_setup ?? $$"""
            ln -sf '{{SourceTree.Root}}'/{src,tests,config,docs} .
            actors() { command {{string.Join(' ', NodeProgram.Built.Select(word => $"'{word}'"))}} "$@"; }
            # dotnet run --project FOLDER -- ARGUMENT..., without the build
            dotnet() { command '{{NodeProgram.DotNet}}' exec "$3/bin/{{SourceTree.Configuration}}"/*/"${3##*/}.dll" "${@:5}"; }
            shopt -s expand_aliases
            """);
        return shell;
    }

    private void Close()
    {
        _shell.Kill(entireProcessTree: true);
        _shell.WaitForExit();
        _shell.Dispose();
    }
}
