using System.Security.Cryptography;
using System.Text;
using Actors.Storage;
using Akka.Actor;

namespace Actors.Delivery;

/// <summary>Gives a sender a name of its own in each process that runs the same program, such as <c>desk--3fa94c01b2d7</c>.</summary>
internal static class SenderNames
{
    private const string Separator = "--";
    private const int SuffixBytes = 6;
    private const int MaxLength = Membership.Name.MaxLength - 2 - (2 * SuffixBytes);

    public static string Unique(string name, Address address, IStore? store)
    {
        if (Membership.Name.Checked(name, "sender name").Length > MaxLength)
            throw new ArgumentException($"delivery: '{name}' is too long for a unique sender name: at most {MaxLength} characters");
        if (store is null)
            return WithSuffix(name, SHA256.HashData(Encoding.UTF8.GetBytes(address.ToString())));

        // An outbox may move to another address, and another process may get its old one.
        return Outbox.Names(store).FirstOrDefault(stored => stored == name || HasSuffix(stored, name))
            ?? WithSuffix(name, RandomNumberGenerator.GetBytes(SuffixBytes));
    }

    private static string WithSuffix(string name, byte[] bytes) => name + Separator + Convert.ToHexStringLower(bytes, 0, SuffixBytes);

    private static bool HasSuffix(string stored, string name)
    {
        var prefix = name + Separator;
        if (!stored.StartsWith(prefix, StringComparison.Ordinal))
            return false;
        var suffix = stored[prefix.Length..];
        return suffix.Length == 2 * SuffixBytes && suffix.All(char.IsAsciiHexDigitLower);
    }
}
