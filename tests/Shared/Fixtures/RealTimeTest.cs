using Akka.Configuration;
using Xunit.Abstractions;

namespace Actors.Tests;

/// <summary>A test with real dispatchers. It checks that a message comes, not how soon: on a busy machine, Akka's default of 3 s may not even cover a handshake.</summary>
public abstract class RealTimeTest(Config? config = null, string? name = null, ITestOutputHelper? output = null)
    : Akka.TestKit.Xunit2.TestKit((config ?? Config.Empty).WithFallback("akka.test.single-expect-default = 30s"), name, output);
