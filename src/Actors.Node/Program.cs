using Actors.Node.Commands;
using Actors.Node.Platform;

ConsoleText.UseUtf8();
return await Cli.RunAsync(Terminal.OfProcess(), args);
