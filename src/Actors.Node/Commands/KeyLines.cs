using System.Text;
using System.Text.Unicode;
using Actors.Replication.KeyValue;

namespace Actors.Node.Commands;

/// <summary>Turns the lines of a file into keys.</summary>
/// <param name="isText">True when all lines must be UTF-8.</param>
/// <param name="isEscaped">True when the lines are the output of <c>actors scan --keys</c>.</param>
internal sealed class KeyLines(bool isText, bool isEscaped)
{
    private const int LongestEscape = 6;
    private const int MaxQuoted = 60;

    /// <summary>How many bytes of a line must be read to see that it is too long.</summary>
    public int Limit => KeyValueLimits.MaxKeyBytes * (isEscaped ? LongestEscape : 1) + 1;

    /// <summary>True for a line without a key: an empty line, or in a text file a line of spaces.</summary>
    public bool IsEmpty(TextLine line) => line.Length == 0 || (IsTyped && line.Length == line.Bytes.Length && line.Bytes.AsSpan().Trim(" \t"u8).IsEmpty);

    /// <summary>True for a line with spaces at its beginning or end, which people may overlook.</summary>
    public bool IsPadded(TextLine line) => IsTyped && line.Bytes.AsSpan().Trim(" \t"u8).Length < line.Bytes.Length;

    private bool IsTyped => isText && !isEscaped;

    /// <summary>The key of a line.</summary>
    /// <exception cref="CommandException">The line cannot be a key, or would probably become another key than the user wants.</exception>
    public byte[] KeyOf(TextLine line)
    {
        if (line.Length >= Limit)
            throw TooLong(line.Length);
        if (line.Bytes.Contains((byte)0))
            throw new CommandException(ExitCode.Usage, "the line contains a byte 0, which a key cannot have: if the file is UTF-16, add --encoding utf-16");
        if (isText && !Utf8.IsValid(line.Bytes))
            throw new CommandException(ExitCode.Usage, $"{Quote(line)} is not UTF-8: name the encoding of the file, such as --encoding windows-1252, or load the bytes unchanged with --encoding {TextLines.Bytes}");
        var key = isEscaped ? Parse(line) : IsTyped && line.Bytes is [0xEF, 0xBB, 0xBF, .. var rest] ? rest : line.Bytes;      // joined files have byte-order marks in the middle
        return key.Length <= KeyValueLimits.MaxKeyBytes ? key : throw TooLong(key.Length);
    }

    private static byte[] Parse(TextLine line)
    {
        try
        {
            return EscapedText.Parse(Encoding.UTF8.GetString(line.Bytes));
        }
        catch (FormatException e)
        {
            throw new CommandException(ExitCode.Usage, $"{Quote(line)} is not a key as 'scan --keys' prints it: {e.Message}");
        }
    }

    private static string Quote(TextLine line) => $"'{Encoding.UTF8.GetString(line.Bytes.AsSpan(0, Math.Min(line.Bytes.Length, MaxQuoted)))}'";

    private static CommandException TooLong(long length) => new(ExitCode.Usage, $"key of {length} bytes is over the limit of {KeyValueLimits.MaxKeyBytes} bytes");
}
