using System.Text;
using Actors.Replication.KeyValue;

namespace Actors.Node.Commands;

/// <summary>Turns the lines of a file into keys.</summary>
/// <param name="isText">False when the file is read as Latin-1, so that each character stands for one byte.</param>
/// <param name="isEscaped">True when the lines are the output of <c>actors scan --keys</c>.</param>
internal sealed class KeyLines(bool isText, bool isEscaped)
{
    /// <summary>The name for no encoding: the bytes of each line are used unchanged.</summary>
    public const string Bytes = "bytes";

    /// <summary>It replaces the bytes that the file's encoding does not have.</summary>
    public const char Unreadable = '\uFFFD';

    private const int MaxQuoted = 60;

    private bool IsTyped => isText && !isEscaped;

    /// <summary>True for a line without a key: an empty line, or in a text file a line of spaces.</summary>
    public bool IsEmpty(string line) => (IsTyped ? line.AsSpan().Trim(" \t") : line).IsEmpty;

    /// <summary>True for a line with spaces at its beginning or end, which people may overlook.</summary>
    public bool IsPadded(string line) => IsTyped && line.AsSpan().Trim(" \t").Length < line.Length;

    /// <summary>The key of a line.</summary>
    /// <exception cref="CommandException">The line cannot be a key, or would probably become another key than the user wants.</exception>
    public byte[] KeyOf(string line, bool isFirst)
    {
        if (line.Contains('\0'))
            throw Refusal("the line contains a byte 0, which a key cannot have: if the file is UTF-16, add --encoding utf-16");
        if (line.Contains(Unreadable))
        {
            throw Refusal($"{Quote(line)} has an unreadable letter: name the encoding of the file, such as --encoding windows-1252, "
                + $"or load the bytes unchanged with --encoding {Bytes}");
        }

        var bytes = (isText ? Encoding.UTF8 : Encoding.Latin1).GetBytes(line);
        if ((isFirst || IsTyped) && bytes is [0xEF, 0xBB, 0xBF, .. var rest])       // joined files have byte-order marks in the middle
            bytes = rest;
        var key = isEscaped ? Parse(Encoding.UTF8.GetString(bytes)) : bytes;
        return key.Length <= KeyValueLimits.MaxKeyBytes
            ? key
            : throw Refusal($"key of {key.Length} bytes is over the limit of {KeyValueLimits.MaxKeyBytes} bytes");
    }

    private static byte[] Parse(string line)
    {
        try
        {
            return EscapedText.Parse(line);
        }
        catch (FormatException e)
        {
            throw Refusal($"{Quote(line)} is not a key as 'scan --keys' prints it: {e.Message}");
        }
    }

    private static string Quote(string line) => $"'{string.Concat(line.EnumerateRunes().Take(MaxQuoted))}'";

    private static CommandException Refusal(string reason) => new(ExitCode.Usage, reason);
}
