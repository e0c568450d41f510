using System.Text.Json;
using System.Xml.Linq;
using Actors.Swarms;
using Actors.TestKit;

namespace Actors.Tests.SimulationTests;

/// <summary>What the player and the pictures of simulated runs show.</summary>
public sealed class PlayerTests
{
    [Theory]
    [InlineData("broadcast", "n1 n2 n3 n4")]
    [InlineData("broadcast-sender-crashes", "n1 n2 n3 n4")]
    [InlineData("broadcast-recipient-crashes", "n1 n2 n4")]
    [InlineData("broadcast-sender-and-recipient-crash", "n1")]
    [InlineData("broadcast-recipient-crashes-after-forwarding", "n1 n2 n3 n4")]
    public void A_scene_of_broadcast_has_the_deliveries_that_its_title_says(string name, string delivered)
    {
        var recording = Play(name);
        Assert.Equal(delivered.Split(' '), recording.Notes.Where(note => note.What.StartsWith("delivers", StringComparison.Ordinal)).Select(note => note.Node).Order());
    }

    [Fact]
    public void The_scene_of_a_link_repeats_two_messages_and_delivers_each_once()
    {
        var recording = Play("reliable-link");
        Assert.Equal("Data lost, Data, Ack, Data, Ack lost, Data, Ack", string.Join(", ", recording.Messages.Select(sent => sent.Message.GetType().Name + (sent.Lost.Length > 0 ? " lost" : ""))));
        Assert.Equal(["delivers 'a'", "delivers 'b'"], recording.Notes.Where(note => note.Node == "shop").Select(note => note.What));
    }

    [Theory, Gate]
    [InlineData("primary-backup", "")]
    [InlineData("view-change", "primary")]
    [InlineData("chain", "")]
    [InlineData("chain-loses-its-head", "head")]
    [InlineData("chain-loses-its-middle", "")]
    [InlineData("chain-loses-its-tail", "tail")]
    public void A_picture_of_a_group_shows_the_answer_and_the_new_roles(string name, string role)
    {
        using var text = new StringWriter();
        Play(name).WritePicture(text, "a < b");
        var texts = XDocument.Parse(text.ToString()).Descendants().Where(element => element.Name.LocalName is "text" or "title").Select(element => element.Value).ToList();
        Assert.Equal("a < b", texts[0]);
        Assert.Equal(["client", "n1", "n2", "n3"], texts.Skip(1).Take(4));
        Assert.Contains("Replies", texts);
        Assert.Equal(role, string.Join(' ', texts.Where(each => each is "primary" or "head" or "tail")));
    }

    [Fact]
    public void Later_moments_of_a_picture_stand_further_to_the_right_and_a_long_wait_takes_little_room()
    {
        Assert.Equal(0, RunPicture.Gap(TimeSpan.FromMicroseconds(50).Ticks));
        Assert.True(RunPicture.Gap(TimeSpan.FromMilliseconds(10).Ticks) > RunPicture.Gap(TimeSpan.FromMilliseconds(1).Ticks));
        Assert.Equal(RunPicture.Gap(TimeSpan.FromSeconds(1).Ticks), RunPicture.Gap(TimeSpan.FromHours(1).Ticks));
    }

    [Fact]
    public void A_request_is_followed_from_the_client_through_the_group_and_back()
    {
        var run = JsonElement.Parse(PlayerPage.Json(Play("chain"), "", ""));
        var (nodes, kinds) = (Texts(run, "nodes"), Texts(run, "kinds"));
        Assert.Equal("put x = 1 from client", Texts(run, "requests").Single());
        Assert.Equal(
            ["client Requests n1", "n1 Append n2", "n2 Append n3", "n2 Appended n1", "n3 Appended n2", "n3 Replies client"],
            run.GetProperty("messages").EnumerateArray().Where(message => message[7].GetArrayLength() > 0).Select(message => $"{nodes[message[2].GetInt32()]} {kinds[message[4].GetInt32()]} {nodes[message[3].GetInt32()]}").Order());
    }

    [Fact, Gate]
    public void A_recording_does_not_change_the_run_and_no_text_of_it_ends_the_script()
    {
        var recording = new RunRecording();
        var (recorded, plain) = (GroupSwarm.Run(3, simulation: new SimulationOptions { Recording = recording }), GroupSwarm.Run(3));
        Assert.Equal(plain.TraceHash, recorded.TraceHash);
        Assert.True(recording.Messages.Count > 1000);

        using var page = new StringWriter();
        recording.WritePlayer(page, "</script><script>alert(1)</script>", "");
        Assert.Equal(2, page.ToString().Split("</script>").Length - 1);
    }

    [Fact]
    public void The_moment_at_which_a_property_breaks_is_recorded()
    {
        var recording = new RunRecording();
        using var simulation = new Simulation(1, new SimulationOptions { Recording = recording });
        simulation.AddNode("n1", node => node.Tick("ticker", TimeSpan.FromMilliseconds(100), () => { }));
        simulation.Always("early", () => simulation.Now < TimeSpan.FromSeconds(1));
        Assert.Throws<SimulationFailedException>(() => simulation.RunFor(TimeSpan.FromMinutes(1)));
        Assert.Equal((TimeSpan.FromSeconds(1).Ticks, "early"), (recording.Violation!.At, recording.Violation.Node));
    }

    private static RunRecording Play(string scene)
    {
        var recording = new RunRecording();
        Scene.Find(scene)!.Play(recording);
        return recording;
    }

    private static List<string> Texts(JsonElement run, string list) => [.. run.GetProperty(list).EnumerateArray().Select(text => text.GetString()!)];
}
