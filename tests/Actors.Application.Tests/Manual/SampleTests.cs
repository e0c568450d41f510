using Actors.Sample;

namespace Actors.Application.Tests;

public class SampleTests
{
    [Fact, Gate]
    public async Task The_sample_application_prints_the_expected_output()
    {
        var folder = Directory.CreateTempSubdirectory("actors-sample-").FullName;
        var ports = Ports.Free(3);
        var nodes = new SortedDictionary<string, int> { ["n1"] = ports[0], ["n2"] = ports[1], ["n3"] = ports[2] };
        var output = new StringWriter();

        await Story.TellAsync(nodes, folder, output);
        Directory.Delete(folder, recursive: true);

        var lines = output.ToString().Split(Environment.NewLine, StringSplitOptions.RemoveEmptyEntries);
        var primary = lines[0].Split(' ', 6)[4];
        var other = nodes.Keys.First(n => n != primary);
        var next = lines[^3].Split(' ')[0];
        Assert.Equal(
            [
                $"3 nodes are up, {primary} is the primary",
                $"{other}: received 10 apples, in stock: 10",
                $"{other}: reserved 4 apples: True",
                $"{other}: reserved 7 apples: False",
                $"{primary} was killed",
                $"{other}: apples in stock: 6",
                $"{next} is the primary now",
                $"{primary}: is back, reserved 6 apples: True",
                $"{primary}: apples in stock: 0",
            ],
            lines);
        Assert.NotEqual(primary, next);
    }
}
