using System.Runtime.CompilerServices;
using System.Text.Json;
using Actors.Edge.Simulation;
using Actors.Museum;
using Actors.Swarms;

// The part of the museum that is built with the mistakes. It reads one job from each line, and answers with one line.
var mistake = new StrongBox<string?>();
AppContext.SetData(Job.SwitchName, mistake);
var answers = Console.Out;
Console.SetOut(Console.Error);      // Akka may log to the console
Swarm[] swarms = [.. NetworkSwarm.WithOthers, ProjectionSwarm.Swarm, FailoverSwarm.Swarm, StoreCrashes.Swarm, IndexSchedules.Swarm];
while (Console.ReadLine() is { } line)
{
    var job = JsonSerializer.Deserialize<Job>(line)!;
    if (job.Protocol is ApplicationSeeds.Protocol)
    {
        answers.WriteLine(JsonSerializer.Serialize(await ApplicationSeeds.SearchAsync(job)));
        continue;
    }

    mistake.Value = job.Mistake;
    var swarm = swarms.FirstOrDefault(known => known.Protocol == job.Protocol)
        ?? throw new ArgumentException($"there is no protocol '{job.Protocol}'");
    var sweep = new SwarmSweep(job.From, job.To) { Swarm = swarm, Threads = 1, StopsAtFirst = true, TimeLimit = TimeSpan.FromMinutes(5) };
    await sweep.RunAsync();
    answers.WriteLine(JsonSerializer.Serialize(sweep.Violations switch
    {
        [] => new Finding(null, job.To),
        [{ Failure.Property: SwarmSweep.RunEnds } run, ..] => new Finding(null, run.Seed, $"seed {run.Seed} does not end"),
        [var run, ..] => new Finding(run.Failure!.Property, run.Seed),
    }));
}
