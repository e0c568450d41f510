using System.Security.Cryptography;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Actors.Cluster.Tests;

/// <summary>Real applications behind the preset <c>application</c>. A stranger with another browser follows a user to each page.</summary>
[Trait("Part", "sites")]
public sealed class ApplicationSiteTests(ITestOutputHelper output) : IDisposable
{
    private const string User = "annabel";
    private const string Password = "only-for-tests";
    private const string Secret = "Grüße for members only";

    private static readonly FilePayload Upload = new()
    {
        Name = "plan.pdf",
        MimeType = "application/pdf",
        Buffer = new Random(1).GetItems("0123456789"u8, 1_500_000),
    };

    private readonly Scratch _folder = new();
    private readonly int _port = Ports.FreeInARow(1);

    public void Dispose() => _folder.Dispose();

    [LongTheory]
    [InlineData(EdgeKind.Network)]
    [InlineData(EdgeKind.Serve)]
    public async Task A_user_of_DokuWiki_saves_a_page_and_a_file_that_a_stranger_never_sees(EdgeKind kind)
    {
        Needs.DokuWiki();
        await VisitAsync(kind, InstallDokuWiki(), "/doku.php?id=plan", async (url, user, stranger) =>
        {
            await user.FillAsync("#dw__login [name=u]", User);
            await user.FillAsync("#dw__login [name=p]", Password);
            await user.ClickAsync("#dw__login [type=submit]");
            await OnlyUserSeesAsync(User, user, stranger);

            foreach (var text in new[] { "A first draft", Secret })
            {
                await user.GotoAsync($"{url}/doku.php?id=plan&do=edit");
                await user.FillAsync("#wiki__text", text);
                await user.ClickAsync("#edbtn__save");
                await Expect(user).ToHaveURLAsync($"{url}/doku.php?id=plan");
                await OnlyUserSeesAsync(text, user, stranger);
            }

            await user.GotoAsync($"{url}/lib/exe/mediamanager.php");
            await user.SetInputFilesAsync(".qq-upload-button input", Upload);
            await user.ClickAsync("#mediamanager__upload_button");
            await Expect(user.Locator(".qq-upload-success")).ToBeVisibleAsync();
            await OnlyUserDownloadsAsync($"/lib/exe/fetch.php?media={Upload.Name}", user, stranger);

            await user.GotoAsync($"{url}/doku.php?id=plan");
            await OnlyUserSeesAsync(Secret, user, stranger);
        });
    }

    [LongTheory]
    [InlineData(EdgeKind.Network)]
    [InlineData(EdgeKind.Serve)]
    public async Task A_user_of_Djangos_admin_saves_a_page_and_a_file_that_a_stranger_never_sees(EdgeKind kind)
    {
        Needs.Django();
        await VisitAsync(kind, await InstallDjangoAsync(), "/admin/", async (url, user, stranger) =>
        {
            await user.FillAsync("#id_username", User);
            await user.FillAsync("#id_password", Password);
            await user.ClickAsync("[type=submit]");
            await OnlyUserSeesAsync(User, user, stranger);

            await user.GotoAsync($"{url}/admin/pages/page/add/");
            await user.FillAsync("#id_text", Secret);
            await user.SetInputFilesAsync("#id_file", Upload);
            await user.ClickAsync("[name=_save]");
            await Expect(user).ToHaveURLAsync($"{url}/admin/pages/page/");
            await OnlyUserSeesAsync(Secret, user, stranger);
            await OnlyUserDownloadsAsync($"/media/{Upload.Name}", user, stranger);

            await user.GotoAsync($"{url}/admin/pages/page/1/change/");
            await OnlyUserSeesAsync(Secret, user, stranger);
        });
    }

    private static async Task OnlyUserSeesAsync(string text, IPage user, IPage stranger)
    {
        await Expect(user.Locator("body")).ToContainTextAsync(text);
        await stranger.GotoAsync(user.Url);
        await Expect(stranger.Locator("[type=password]")).ToBeVisibleAsync();
        Assert.DoesNotContain(text, await stranger.ContentAsync(), StringComparison.Ordinal);
    }

    private static async Task OnlyUserDownloadsAsync(string path, IPage user, IPage stranger)
    {
        const string Hash = """
            async path => {
              const bytes = await (await fetch(path)).arrayBuffer();
              return btoa(String.fromCharCode(...new Uint8Array(await crypto.subtle.digest("SHA-256", bytes))));
            }
            """;
        var uploaded = Convert.ToBase64String(SHA256.HashData(Upload.Buffer));
        Assert.Equal(uploaded, await user.EvaluateAsync<string>(Hash, path));
        Assert.NotEqual(uploaded, await stranger.EvaluateAsync<string>(Hash, path));
    }

    /// <param name="visit">Gets the site's URL, the user's page and the stranger's. The pages share neither cookies nor a cache.</param>
    private async Task VisitAsync(EdgeKind kind, string[] server, string firstPath, Func<string, IPage, IPage, Task> visit)
    {
        Needs.Chromium();
        using var origin = new SiteServer(server, _folder, output);
        await origin.StartAsync(_port);
        await SiteEdge.WithAsync(kind, new("application", $"http://127.0.0.1:{_port}"), output, async edge =>
        {
            await using var browser = await Browser.StartAsync();
            var stranger = await browser.OpenAsync(edge.Url + firstPath, output);
            var user = await browser.OpenAsync(edge.Url + firstPath, output);
            var servers = new HashSet<string>();
            user.Request += (_, request) => servers.Add(new Uri(request.Url).GetLeftPart(UriPartial.Authority));
            await visit(edge.Url, user, stranger);
            await user.CloseAsync();
            Assert.Equal([edge.Url], servers);
        });
    }

    /// <summary>Makes a wiki for members only, which asks no other host. Returns the command line of its server.</summary>
    private string[] InstallDokuWiki()
    {
        foreach (var name in "attic cache index locks log media media_attic media_meta meta pages tmp".Split(' '))
            Directory.CreateDirectory(_folder.File(name));
        File.WriteAllText(_folder.File("first.php"), "<?php define('DOKU_CONF', __DIR__ . '/');");
        File.WriteAllText(_folder.File("local.php"), """
            <?php
            $conf['savedir'] = __DIR__;
            $conf['useacl'] = 1;
            $conf['updatecheck'] = 0;
            $conf['dnslookups'] = 0;
            """);
        File.WriteAllText(_folder.File("plugins.local.php"), "<?php $plugins['popularity'] = $plugins['extension'] = 0;");
        File.WriteAllText(_folder.File("acl.auth.php"), "* @ALL 0\n* @user 8\n");
        SystemTool.Run("php", "-r", $"""
            file_put_contents($argv[1], '{User}:' . password_hash('{Password}', PASSWORD_BCRYPT) . ':{User}:{User}@site.test:user');
            """, _folder.File("users.auth.php"));
        return
        [
            "php", "-d", $"auto_prepend_file={_folder.File("first.php")}", "-d", $"session.save_path={_folder.File("tmp")}",
            "-S", $"127.0.0.1:{_port}", "-t", Needs.DokuWikiFolder,
        ];
    }

    /// <summary>Makes the database of the site in the folder <c>django</c>. Returns the command line of its server.</summary>
    private async Task<string[]> InstallDjangoAsync()
    {
        string[] admin =
        [
            "env", $"PYTHONPATH={SourceTree.Root}/tests/Actors.Cluster.Tests/Sites/django", "PYTHONDONTWRITEBYTECODE=1",
            "DJANGO_SETTINGS_MODULE=settings", $"DJANGO_SUPERUSER_PASSWORD={Password}", "django-admin",
        ];
        foreach (var command in new[] { "migrate --run-syncdb", $"createsuperuser --noinput --username {User} --email {User}@site.test" })
            await NodeProgram.RunAsync([.. admin, .. command.Split(' ')], _folder.Path).SucceedsAsync();
        return [.. admin, "runserver", "--noreload", "--insecure", $"127.0.0.1:{_port}"];
    }
}
