using System.Globalization;
using Actors.Carts;

// The story starts this program again for each node.
if (args is [var node, var data, .. var ports])
{
    var settings = CartNode.SettingsOf(node, [.. ports.Select(port => int.Parse(port, CultureInfo.InvariantCulture))], data);
    await CartNode.RunAsync(settings, carts => carts.FastFailover = true);
    return;
}

var folder = Directory.CreateTempSubdirectory("actors-carts-").FullName;
try
{
    await Story.TellAsync([4071, 4072, 4073], folder, Console.Out);
}
finally
{
    Directory.Delete(folder, recursive: true);
}
