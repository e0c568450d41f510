using System.Runtime.CompilerServices;
using Actors;

// Contracts that were built against 0.3.0 look for these types here.
[assembly: TypeForwardedTo(typeof(NameAttribute))]
[assembly: TypeForwardedTo(typeof(IRequest<>))]
