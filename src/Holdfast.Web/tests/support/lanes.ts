/** Whether `./test long` runs the tests. */
export const isLong = process.env.TEST_MODE === "long";
