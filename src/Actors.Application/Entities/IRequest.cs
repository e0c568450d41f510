namespace Actors;

/// <summary>A message to which an entity answers with a <typeparamref name="TReply"/>.</summary>
/// <typeparam name="TReply">A type with a <see cref="NameAttribute"/>, or a plain value such as a number or a text.</typeparam>
public interface IRequest<TReply>;
