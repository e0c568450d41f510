using System.Text;
using Actors.Node.Commands;

if (OperatingSystem.IsWindows())
    Console.OutputEncoding = new UTF8Encoding();
return await Cli.RunAsync(Terminal.OfProcess(), args);
