import{e as o,f as r}from"./chunk-OTHZABMK.js";import"./chunk-W22I2OJC.js";import"./app.js";export{r as ConflictNotice,o as UnseenChanges};
