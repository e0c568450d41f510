using System.Collections.Immutable;
using System.Text;
using Akka.Configuration;

namespace Actors.Hosting.Configuration.Hocon;

/// <summary>Reads a configuration file and the files that it includes.</summary>
/// <param name="notice">Gets a line about each included file that does not exist.</param>
internal sealed class HoconFiles(Action<string> notice)
{
    private const int MaxFiles = 200;
    private const int MaxBytes = 16 << 20;

    /// <summary>The extensions that <c>include "name"</c> tries when no file has exactly that name. Later files override earlier ones.</summary>
    private static readonly string[] Extensions = [".properties", ".json", ".conf"];

    private int _files;

    /// <summary>Everything that the file and its included files set, with unresolved substitutions.</summary>
    /// <exception cref="ConfigurationException">A file cannot be read or is wrong.</exception>
    public BlockNode Read(string path)
    {
        var root = new BlockNode(new Origin(path, 1));
        Read(path, root, [], [path]);
        return root;
    }

    private static string TextOf(string path)
    {
        try
        {
            // A device or a pipe has no length, and may have no end.
            using var reader = new StreamReader(path);
            var text = new StringBuilder();
            var block = new char[4096];
            while (reader.Read(block) is > 0 and var count)
            {
                if (text.Append(block, 0, count).Length > MaxBytes)
                    throw new ConfigurationException($"{path}: is longer than {MaxBytes >> 20} MiB, the most for a configuration file");
            }

            return text.Replace("\r\n", "\n").Replace('\r', '\n').ToString();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            var reason = Directory.Exists(path) ? "is a folder, not a file" : $"cannot be read: {e.Message}";
            throw new ConfigurationException($"{path}: {reason}", e);
        }
    }

    private static void RequireReadable(string path, string text)
    {
        const string Advice = "save the file with the encoding UTF-8";
        const char Unreadable = '\uFFFD';
        if (text.IndexOf('\0') is var at and >= 0)
            throw new Origin(path, 1 + text.AsSpan(0, at).Count('\n')).Fault($"this line contains a NUL character: {Advice}");

        // A comment may have any letter.
        foreach (var token in text.Contains(Unreadable) ? HoconLexer.Read(path, text) : [])
        {
            if (token.Kind is not TokenKind.NewLine && token.Text.Contains(Unreadable))
                throw new Origin(path, token.Line).Fault($"a letter here is not UTF-8: {Advice}");
        }
    }

    private void Read(string path, BlockNode block, string[]? root, ImmutableList<string> trail)
    {
        // HOCON lets a file include one. To skip it or to parse it as HOCON would change settings unnoticed.
        if (Path.GetExtension(path) == ".properties")
            throw new ConfigurationException($"{path}: .properties files are not read: move its settings to a .conf file");
        var text = TextOf(path);
        RequireReadable(path, text);
        HoconParser.Read(path, text, block, root, (include, into, at) => Read(include, into, at, trail));
    }

    private void Read(IncludeStatement include, BlockNode block, string[]? root, ImmutableList<string> trail)
    {
        // A path is taken from the folder of the including file, wherever the program was started.
        var wanted = Path.Combine(Path.GetDirectoryName(include.Origin.File) ?? "", include.Name);
        string[] found = File.Exists(wanted) ? [wanted] : [.. Extensions.Select(extension => wanted + extension).Where(File.Exists)];
        if (found.Length == 0 && include.IsRequired)
            throw include.Origin.Fault($"included file {wanted} does not exist");
        if (found.Length == 0)
            notice($"{include.Origin}: included file {wanted} does not exist and is skipped; to require it, write include required(\"{include.Name}\")");
        foreach (var file in found)
        {
            if (trail.Contains(file))
                throw include.Origin.Fault($"{file} includes itself: {string.Join(" includes ", trail.Add(file))}");
            if (++_files > MaxFiles)
                throw include.Origin.Fault($"more than {MaxFiles} included files");
            Read(file, block, root, trail.Add(file));
        }
    }
}
