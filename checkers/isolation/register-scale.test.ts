import { describeScale } from "./register-scale.fixture.ts";

describeScale(400, 8);
