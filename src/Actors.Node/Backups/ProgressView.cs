using Actors.Hosting.Http;
using Actors.Node.Commands;
using Spectre.Console;
using static Actors.Storage.Sizes;

namespace Actors.Node.Backups;

/// <summary>Shows the progress and the time left: as a bar for each step on a terminal, and otherwise as lines on standard error.</summary>
internal static class ProgressView
{
    private static readonly TimeSpan LineInterval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Glance = TimeSpan.FromMilliseconds(100);

    public static async Task<T> ShowAsync<T>(Terminal terminal, Task<T> work, LatestProgress progress)
    {
        while (await work.RunsAfterAsync(terminal.IsInteractive ? Glance : LineInterval))
        {
            if (progress.Value is not { } now)
                continue;
            await (terminal.IsInteractive
                ? ShowStepAsync(terminal, work, progress, now)
                : terminal.Error.WriteLineAsync(LineOf(now)));
        }

        return await work;
    }

    private static string LineOf(RunProgress now) =>
        now.Bytes < now.TotalBytes ? $"{TextOf(now)}, {BackupLines.Duration(now.SecondsLeft)} left" : TextOf(now);

    private static string TextOf(RunProgress now) =>
        now.Bytes < now.TotalBytes ? $"{now.Step}: {Size(now.Bytes)} of {Size(now.TotalBytes)}" : $"{now.Step}: {Size(now.Bytes)}";

    private static Task ShowStepAsync(Terminal terminal, Task work, LatestProgress progress, RunProgress shown)
    {
        return terminal.ShowBarAsync(Title(), 1, FollowAsync(), () => (shown.Bytes / (shown.TotalBytes + 1.0), Title()));

        string Title() => Markup.Escape(Terminal.Visible(TextOf(shown)));

        async Task FollowAsync()
        {
            while (await work.RunsAfterAsync(Glance) && progress.Value is { } now && now.Step == shown.Step && now.Bytes >= shown.Bytes)
                shown = now;
            if (work.IsCompleted)
                await work;

            // An estimate must not stay on the screen as the size.
            var bytes = progress.Value is { } last && last.Step == shown.Step ? last.Bytes : shown.TotalBytes;
            shown = shown with { Bytes = bytes, TotalBytes = bytes };
        }
    }
}
