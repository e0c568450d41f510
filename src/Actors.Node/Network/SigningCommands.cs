using System.CommandLine;
using System.Globalization;
using Actors.Edge;
using Actors.Edge.Control;
using Actors.Edge.Signing;
using Actors.Hosting.Configuration;
using Actors.Node.Commands;

namespace Actors.Node.Network;

/// <summary><c>actors sign</c> and <c>actors distribution key add|list|confirm|withdraw</c>.</summary>
internal static class SigningCommands
{
    public static Command Key(Terminal terminal) => new("key", "The public keys for signed URLs: add, list, confirm, withdraw")
    {
        Add(terminal), List(terminal), Confirm(terminal), Withdraw(terminal),
    };

    public static Command Sign(Terminal terminal)
    {
        var url = new Argument<string>("URL") { Description = "The URL as viewers request it" };
        var key = new Option<string>("--key") { Description = "The PEM file with the private key", Required = true, HelpName = "FILE" };
        var id = IdOption();
        var until = new Option<string>("--until") { Description = "The end of the validity: a duration such as 1h, or a time such as 2030-01-31T12:00Z", Required = true, HelpName = "TIME" };
        var from = new Option<string?>("--from") { Description = "The beginning of the validity", HelpName = "TIME" };
        var viewers = new Option<string?>("--viewers") { Description = "The address or network of the viewers, such as 192.0.2.0/24", HelpName = "NETWORK" };
        var resource = new Option<string?>("--resource") { Description = "The URLs that the signature opens, with * for any text [default: URL]", HelpName = "PATTERN" };
        var cookies = new Option<bool>("--cookies") { Description = "Prints signed cookies instead of a URL" };
        var command = new Command("sign", "Signs a URL of a private distribution. It needs no running cluster") { url, key, id, until, from, viewers, resource, cookies };
        command.SetAction(parsed =>
        {
            try
            {
                using var signer = new UrlSigner(PemOf(parsed.GetValue(key)!), parsed.GetValue(id));
                var given = parsed.GetValue(url)!;
                var plain = new AccessPolicy(UrlSigner.Split(given).Sent, Time(parsed, until)!.Value);
                var policy = plain with
                {
                    Resource = parsed.GetValue(resource) is { } pattern ? AccessPolicy.AsSent(pattern) : plain.Resource,
                    From = Time(parsed, from!),
                    Viewers = parsed.GetValue(viewers) is { } network ? AccessPolicy.NetworkOf(network) : null,
                };
                return terminal.Print(parsed.GetValue(cookies) ? string.Join("; ", signer.SignCookies(policy).Select(cookie => $"{cookie.Key}={cookie.Value}"))
                    : policy == plain ? signer.Sign(given, policy.Until) : signer.Sign(given, policy));
            }
            catch (Exception e) when (e is ArgumentException or FormatException)
            {
                throw new CommandException(ExitCode.Usage, e is FormatException ? $"--viewers '{parsed.GetValue(viewers)}' is not a network: write such as 192.0.2.0/24" : e.Message);
            }
        });
        return command;
    }

    private static Command Add(Terminal terminal)
    {
        var group = new Argument<string>("GROUP") { Description = "The key group, as signed-by names it" };
        var file = new Argument<string>("FILE") { Description = "The PEM file with the key. Of a private key, only the public part is sent" };
        var id = IdOption();
        return ClientCommand.Create(terminal, "add", "Adds a key to a key group, and prints its id", [group, file, id], async context =>
        {
            using var key = PemKey.TryRead(PemOf(context.Parsed.GetValue(file)!)) ?? throw new CommandException(ExitCode.Usage, $"{context.Parsed.GetValue(file)}: the key {PemKey.Rule}");
            var name = context.Parsed.GetValue(id) ?? key.Id;
            await DistributionCommand.ChangeAsync(context, HttpMethod.Put, PathOf(name), key.PublicPem, $"&group={Uri.EscapeDataString(context.Parsed.GetValue(group)!)}");
            return terminal.Print(name);
        }, hasGroup: false);
    }

    private static Command List(Terminal terminal) => ClientCommand.Create(terminal, "list", "Prints all keys with their groups", [], async context => terminal.Print(TextTable.Lines(
        [["key", "group", "state"], .. (await context.ReadAsync("/v1/signing-keys")).As<KeyList>().Keys.Select(RowOf)])), hasGroup: false);

    private static string[] RowOf(SigningKey key) =>
        [key.Id, key.Group, key.PublicKey is not null ? "valid" : key.Unconfirmed is not null ? "unconfirmed" : "withdrawn"];

    private static Command Confirm(Terminal terminal)
    {
        var id = new Argument<string>("KEY") { Description = "The id of the key" };
        return ClientCommand.Create(terminal, "confirm", "Makes a key of a restored backup valid again", [id], async context =>
        {
            await DistributionCommand.ChangeAsync(context, HttpMethod.Post, $"{PathOf(context.Parsed.GetValue(id)!)}/confirmation");
            return ExitCode.Ok;
        }, hasGroup: false);
    }

    private static Command Withdraw(Terminal terminal)
    {
        var id = new Argument<string>("KEY") { Description = "The id of the key" };
        return ClientCommand.Create(terminal, "withdraw", "Makes all signatures of a key invalid, at all edges at once", [id], async context =>
            (await DistributionCommand.ChangeAsync(context, HttpMethod.Delete, PathOf(context.Parsed.GetValue(id)!))).Edges!.Missing.Count == 0 ? ExitCode.Ok : ExitCode.Unavailable, hasGroup: false);
    }

    private static Option<string?> IdOption() => new("--key-id") { Description = "The id of the key, as in Key-Pair-Id [default: a hash of the public key]", HelpName = "ID" };

    private static string PathOf(string key) => $"/v1/signing-keys/{Uri.EscapeDataString(key)}";

    private static string PemOf(string file)
    {
        using var reader = new StreamReader(UserPath.Open(file));
        return reader.ReadToEnd();
    }

    /// <summary>A time without a zone is in UTC.</summary>
    private static DateTimeOffset? Time(ParseResult parsed, Option<string> option)
    {
        if (parsed.GetValue(option) is not { } text)
            return null;
        var digits = text.TakeWhile(char.IsAsciiDigit).Count();
        if (uint.TryParse(text.AsSpan(0, digits), out var number) && number * Units.Milliseconds(text[digits..].Trim()) is < 1e13 and var milliseconds)
            return DateTimeOffset.UtcNow.AddMilliseconds(milliseconds);
        return DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time)
            ? time
            : throw new CommandException(ExitCode.Usage, $"{option.Name} '{text}' is not a time: write a duration such as 1h, or a time such as 2030-01-31T12:00Z");
    }
}
