namespace Actors.Storage;

/// <summary>The bytes of the volume that holds a data folder.</summary>
/// <param name="Reserve">With less free space, the volume is <see cref="SpaceLevel.Full"/>.</param>
internal readonly record struct VolumeSpace(long Free, long Total, long Reserve);
