using System.CommandLine;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Actors.Edge.Control;
using Actors.Edge.Settings;
using Actors.Hosting.Configuration;
using Actors.Node.Commands;

namespace Actors.Node.Network;

/// <summary><c>actors distribution create|list|show|set|delete</c>, and <c>actors invalidate</c>.</summary>
internal static class DistributionCommand
{
    private static readonly JsonSerializerOptions Indented = new(Json.Options) { WriteIndented = true };

    public static Command Create(Terminal terminal) => new("distribution", "The sites that a delivery network serves: create, list, show, set, delete, key")
    {
        New(terminal), List(terminal), Show(terminal), Set(terminal), Delete(terminal), SigningCommands.Key(terminal),
    };

    public static Command Invalidate(Terminal terminal)
    {
        var id = IdArgument();
        var targets = new Argument<string[]>("TARGET") { Description = "A path such as /a, '/news/*' for all paths that begin so, or tag:NAME", Arity = ArgumentArity.OneOrMore };
        var wait = new Option<bool>("--wait") { Description = "Waits until each edge has confirmed the invalidation, and names the edges that do not answer" };
        return ClientCommand.Create(terminal, "invalidate", "Removes copies from all edges of a delivery network", [id, targets, wait], async context =>
        {
            var path = $"{PathOf(context, id)}/invalidations{(context.Parsed.GetValue(wait) ? "?wait=edges" : "")}";
            var changed = (await context.WriteAsync(HttpMethod.Post, path, Encoding.UTF8.GetBytes(string.Join('\n', context.Parsed.GetValue(targets)!)))).As<Changed>();
            if (changed.Edges is not { } edges)
                return terminal.Print($"invalidation {changed.Revision} is committed");
            var named = edges.Missing.Where(edge => edge != MissingEdge.Unknown).ToList();
            var counted = edges.Confirmed.Count + named.Count;
            terminal.Print($"{edges.Confirmed.Count} of {counted} edges confirmed the invalidation in {edges.Milliseconds:F0} ms");
            if (named.Count < edges.Missing.Count)
                terminal.Print("there may be more edges, because the group actors.cluster does not name them: see 'actors status'");
            terminal.Print(named.Select(edge =>
                $"{edge.Name} {(edge.Answers ? "gets no changes or cannot write to its disk" : "is cut off or down")}: "
                + (edge.HoldsFrom is { } time
                ? $"the invalidation certainly holds there from {time.AddSeconds(1):u} (when-cut-off = ask)"
                : "it is unknown when the invalidation holds there (when-cut-off = serve)")));
            return edges.Missing.Count == 0 ? ExitCode.Ok : ExitCode.Unavailable;
        }, hasGroup: false);
    }

    public static Command BeginEmpty(Terminal terminal)
    {
        var yes = new Option<bool>("--yes") { Description = "Confirms that all edges drop all their sites" };
        const string Description = "Lets a control group that has lost its settings begin without a restore";
        return ClientCommand.Create(terminal, "begin-empty", Description, [yes], async context =>
        {
            if (!context.Parsed.GetValue(yes))
                throw new CommandException(ExitCode.Usage, "all edges would drop all their sites: restore a backup, or add --yes");
            await ChangeAsync(context, HttpMethod.Post, "/v1/edges/begin-empty");
            return terminal.Print("the network has begun empty; the distributions of its configuration are created again");
        }, hasGroup: false);
    }

    /// <summary>Makes a change, waits for the edges, and warns of those that do not have it.</summary>
    public static async Task<Changed> ChangeAsync(ClientContext context, HttpMethod method, string path, string body = "", string parameters = "")
    {
        var changed = (await context.WriteAsync(method, $"{path}?wait=edges{parameters}", Encoding.UTF8.GetBytes(body))).As<Changed>();
        foreach (var line in changed.Warnings)
            await context.Terminal.Error.WriteLineAsync($"warning: {line}");
        var missing = string.Join(", ", changed.Edges!.Missing.Select(edge => edge == MissingEdge.Unknown ? "any new edge" : edge.Name));
        if (missing.Length > 0)
            await context.Terminal.Error.WriteLineAsync($"warning: not confirmed by {missing}; an edge gets the change when it is back");
        return changed.Edges.Refusals.Count == 0 ? changed : throw new CommandException(
            ExitCode.Negative, $"{string.Join(", ", changed.Edges.Refusals.Keys)} cannot load the new settings of {changed.Distribution!.Id}: {changed.Edges.Refusals.Values.First()}");
    }

    public static Option<string?> PresetOption() =>
        new("--preset") { Description = $"Safe settings for one kind of site: {Presets.Names}", HelpName = "KIND" };

    /// <summary>Adds each option that was given, as the setting of the same name.</summary>
    public static JsonObject With(JsonObject settings, ParseResult parsed, params Option<string?>[] options)
    {
        foreach (var option in options.Where(option => parsed.GetValue(option) is not null))
            settings[option.Name[2..]] = parsed.GetValue(option);
        return settings;
    }

    private static Command New(Terminal terminal)
    {
        var (settings, file) = (SettingsArgument(), FileOption("A HOCON or JSON file with the settings"));
        var origin = new Option<string?>("--origin") { Description = "The server that has the content, such as http://127.0.0.1:9000", HelpName = "URL" };
        var preset = PresetOption();
        const string Purpose = "Creates a distribution, and prints its host name";
        return ClientCommand.Create(terminal, "create", Purpose, [settings, origin, preset, file], async context =>
        {
            var document = With(DocumentOf(context, settings, file), context.Parsed, origin, preset);
            return terminal.Print((await ChangeAsync(context, HttpMethod.Post, "/v1/distributions", document.ToJsonString())).Distribution!.Host);
        }, hasGroup: false);
    }

    private static Command List(Terminal terminal) => ClientCommand.Create(terminal, "list", "Prints all distributions", [], async context => terminal.Print(TextTable.Lines(
    [
        ["id", "host", "other hosts", "origin", "roll-out"],
        .. (await context.ReadAsync("/v1/distributions")).As<DistributionList>().Distributions.Select(each => (string[])
            [each.Id, each.Host, Words(each.Settings["hosts"]), Words(each.Settings["origin"]), each.Staged is not null ? "staged" : each.Stopped is null ? "done" : "stopped"]),
    ])), hasGroup: false);

    private static Command Show(Terminal terminal)
    {
        var id = IdArgument();
        return ClientCommand.Create(terminal, "show", "Prints the latest settings of a distribution, in a form that --file reads", [id], async context =>
        {
            var distribution = (await context.ReadAsync(PathOf(context, id))).As<DistributionEntry>();
            await terminal.Error.WriteLineAsync(RollOutOf(distribution));
            foreach (var certificate in distribution.Certificates ?? [])
                await terminal.Error.WriteLineAsync(certificate.ToString());
            return terminal.Print((distribution.Staged ?? distribution.Settings).ToJsonString(Indented));
        }, hasGroup: false);
    }

    private static Command Set(Terminal terminal)
    {
        var (id, settings, file) = (IdArgument(), SettingsArgument(), FileOption("A HOCON or JSON file that replaces all settings"));
        var path = new Option<string?>("--path") { Description = "Changes the behavior for this pattern, such as '/images/*'; 'path=' removes the behavior", HelpName = "PATTERN" };
        var rollOut = new Option<string>("--roll-out") { Description = "stages: one edge of each region tries the settings first; now: all edges at once", DefaultValueFactory = _ => "stages", HelpName = "HOW" };
        return ClientCommand.Create(terminal, "set", "Changes settings of a distribution", [id, settings, path, file, rollOut], async context =>
        {
            var (document, pattern) = (DocumentOf(context, settings, file), context.Parsed.GetValue(path));
            if (document.Count == 0)
                throw new CommandException(ExitCode.Usage, "there is nothing to set: give settings such as min-time=1h, or --file");
            var changed = await ChangeAsync(
                context, context.Parsed.GetValue(file) is null || pattern is not null ? HttpMethod.Patch : HttpMethod.Put, PathOf(context, id), document.ToJsonString(),
                $"&roll-out={Uri.EscapeDataString(context.Parsed.GetValue(rollOut)!)}{(pattern is null ? "" : $"&path={Uri.EscapeDataString(pattern)}")}");
            return terminal.Print(RollOutOf(changed.Distribution!));
        }, hasGroup: false);
    }

    private static Command Delete(Terminal terminal)
    {
        var id = IdArgument();
        return ClientCommand.Create(terminal, "delete", "Deletes a distribution. Its host name is never given again", [id], async context =>
        {
            await ChangeAsync(context, HttpMethod.Delete, PathOf(context, id));
            return ExitCode.Ok;
        }, hasGroup: false);
    }

    private static string RollOutOf(DistributionEntry distribution) => $"{distribution.Host}: " + (
        distribution.Staged is not null ? $"the settings are staged at {string.Join(", ", distribution.FirstEdges)}; the other edges follow if errors do not rise"
        : distribution.Stopped is { } reason ? $"the earlier settings are back, because {reason}"
        : "the settings are rolled out");

    private static string Words(JsonNode? value) => value is JsonArray list ? string.Join(", ", list) : value?.ToString() ?? "-";

    private static JsonObject DocumentOf(ClientContext context, Argument<string[]> settings, Option<string?> file)
    {
        var document = context.Parsed.GetValue(file) is { } name ? SettingsDocument.Of(ConfigFile.Read(UserPath.File(name), context.Terminal.Error.WriteLine).Root) : [];
        foreach (var text in context.Parsed.GetValue(settings) ?? [])
        {
            if (text.Split('=', 2, StringSplitOptions.TrimEntries) is not [[_, ..] key, var value])
                throw new CommandException(ExitCode.Usage, $"'{text}' is not a setting: write for example min-time=1h");
            var names = key.Split('.');
            var block = names[..^1].Aggregate(
                document, (outer, inner) => outer[inner] as JsonObject ?? (outer[inner] = new JsonObject()).AsObject());
            block[names[^1]] = value.Length > 0 ? value : null;
        }

        return document;
    }

    private static string PathOf(ClientContext context, Argument<string> id) => context.Parsed.GetValue(id) is [_, ..] name
        ? $"/v1/distributions/{Uri.EscapeDataString(name)}"
        : throw new CommandException(ExitCode.Usage, "ID is empty: give the id of a distribution, or one of its host names");

    private static Argument<string> IdArgument() => new("ID") { Description = "The id of a distribution, or one of its host names" };

    private static Option<string?> FileOption(string description) => new("--file") { Description = description, HelpName = "FILE" };

    private static Argument<string[]> SettingsArgument() =>
        new("SETTING=VALUE") { Description = "Such as min-time=1h or methods=GET,POST. Without a value, the setting gets its default", Arity = ArgumentArity.ZeroOrMore };
}
