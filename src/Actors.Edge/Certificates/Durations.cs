namespace Actors.Edge.Certificates;

internal static class Durations
{
    public static TimeSpan Clamp(this TimeSpan value, TimeSpan least, TimeSpan most) =>
        new(Math.Clamp(value.Ticks, least.Ticks, most.Ticks));
}
