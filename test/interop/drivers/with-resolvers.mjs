/** Import this before @platformatic/kafka is used. It calls `Promise.withResolvers`, which Node 20 lacks. */
Promise.withResolvers ??= () => {
  const resolvers = {};
  resolvers.promise = new Promise((resolve, reject) => Object.assign(resolvers, { resolve, reject }));
  return resolvers;
};
