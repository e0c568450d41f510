using System.Text;
using Actors.Backups;

namespace Actors.Hosting;

/// <summary>Reads the keys of backups.</summary>
internal static class BackupKeys
{
    private const int MaxBytes = 4096;

    /// <summary>
    /// A key of printable ASCII loses its byte order mark, its line ends and the blanks around it, because editors change those.
    /// Any other key counts byte for byte.
    /// </summary>
    /// <exception cref="IOException">The file cannot be read or is no key. The message is one line.</exception>
    public static byte[] Read(string file)
    {
        var content = ContentOf(file);
        using var reader = new StreamReader(new MemoryStream(content), Encoding.Latin1, detectEncodingFromByteOrderMarks: true);
        var text = reader.ReadToEnd();
        var key = text.All(c => c is (>= ' ' and <= '~') or '\t' or '\r' or '\n')
            ? Encoding.ASCII.GetBytes(text.ReplaceLineEndings("").Trim())
            : content;
        return key.Length >= BackupCipher.LeastKeyBytes && content.Length <= MaxBytes ? key : throw new IOException(
            $"the key in {file} must have {BackupCipher.LeastKeyBytes} to {MaxBytes} bytes: make one with 'openssl rand -base64 32'");
    }

    /// <summary>The key of a file, and then the old keys beside it. Their names are that of the file, ".old" and any text.</summary>
    /// <exception cref="IOException">As for <see cref="Read"/>.</exception>
    public static List<(string Name, byte[] Key)> ReadWithOld(string file) =>
        [(Path.GetFileName(file), Read(file)), .. OldFilesOf(file).Select(old => (Path.GetFileName(old), Read(old)))];

    public static IReadOnlyList<BackupCipher> CiphersOf(IEnumerable<(string Name, byte[] Key)> keys) =>
        [.. keys.Select(each => new BackupCipher(each.Key) { KeyFile = each.Name }).DefaultIfEmpty(new BackupCipher([]))];

    // These options skip a folder that the user may not list.
    private static IEnumerable<string> OldFilesOf(string file) => Directory
        .EnumerateFiles(
            Path.GetDirectoryName(Path.GetFullPath(file))!, $"{Path.GetFileName(file)}.old*",
            new EnumerationOptions { AttributesToSkip = FileAttributes.None })
        .Order(StringComparer.Ordinal);

    private static byte[] ContentOf(string file)
    {
        try
        {
            using var stream = File.OpenRead(file);
            var content = new byte[MaxBytes + 1];
            return content[..stream.ReadAtLeast(content, content.Length, throwOnEndOfStream: false)];
        }
        catch (IOException e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            throw new IOException($"the key file {file} does not exist", e);
        }
        catch (Exception e) when (e is UnauthorizedAccessException or ArgumentException)
        {
            throw new IOException($"the key file '{file}' cannot be read: {e.Message}", e);
        }
    }
}
