namespace Actors;

/// <summary>A message to which an entity answers with a <typeparamref name="TReply"/>.</summary>
/// <typeparam name="TReply">
/// A type with a <see cref="NameAttribute"/>, or one of <c>string</c>, <c>string[]</c>, <c>bool</c>, <c>int</c>, <c>long</c>,
/// <c>double</c>, <c>decimal</c>, <c>Guid</c>, <c>DateTime</c>, <c>DateTimeOffset</c>, <c>TimeSpan</c> and Akka's <c>Done</c>.
/// </typeparam>
public interface IRequest<TReply>;
